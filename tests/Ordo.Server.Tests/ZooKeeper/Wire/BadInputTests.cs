using System.Net.Sockets;
using Ordo.TestKit.ZooKeeper;
using static Ordo.TestKit.ZooKeeper.ZkRequest;

namespace Ordo.Server.Tests.ZooKeeper.Wire;

/// <summary>Tests invalid paths, opcodes and frames.</summary>
public abstract class BadInputTests(Task<int> port) : WireTest(port)
{
    public sealed class OnOrdo(WireServers servers) : BadInputTests(servers.GetOrdoPortAsync());

    [Part(TestPart.ThirdParty)]
    [Kind(TestKind.RealTime)]
    public sealed class OnZooKeeper(WireServers servers) : BadInputTests(servers.GetZooKeeperPortAsync());

    [Fact]
    public Task Exists_rejects_a_null_character() => Client.FailsAsync(ZkError.BadArguments, Exists($"{Root}\0"));

    [Fact]
    public async Task Create_rejects_invalid_paths()
    {
        string[] invalid =
        [
            "",
            "relative",
            $"{Root}/",
            $"{Root}/.",
            $"{Root}/..",
            $"{Node}\0",
            $"{Node}\u0001",
            $"{Node}\u007f",
            $"{Node}\uffff",
        ];

        await Client.FailsAsync(ZkError.BadArguments, invalid.Select(path => Create(path)));
        await Client.FailsAsync(ZkError.NoNode, Create($"{Root}//a"), Create($"{Root}/./a"), Create($"{Root}/../a"));
        await Client.SucceedsAsync(Create($"{Root}/..."), Create($"{Root}/größe 名"));
    }

    [Fact]
    public async Task Reads_find_no_node_at_an_invalid_path_and_sync_checks_nothing()
    {
        foreach (var path in new[] { "relative", Root[1..], $"{Root}/", $"/{Root}", $"{Root}/.", $"{Root}\u0001" })
        {
            await Client.FailsAsync(ZkError.NoNode, GetData(path), Exists(path), GetChildren(path));
            Assert.Equal(path, (await Client.SucceedsAsync(Sync(path))).Path);
        }
    }

    [Fact]
    public async Task Delete_and_setData_reject_invalid_paths()
    {
        await Client.FailsAsync(
            ZkError.BadArguments,
            Delete("relative"),
            SetData("relative", []),
            SetData($"{Root}/", [])
        );
        await Client.FailsAsync(ZkError.NoNode, Delete($"{Root}/"));
    }

    [Fact]
    public async Task Unknown_opcode_is_unimplemented_and_closes_the_connection()
    {
        await Client.FailsAsync(ZkError.Unimplemented, new ZkRequest((OpCode)999));
        await Client.ClosesAsync();
    }

    [Fact]
    public async Task Oversized_request_closes_the_connection_but_not_the_session()
    {
        await Assert.ThrowsAsync<IOException>(() => Client.SendAsync(Create(Node, new byte[1_100_000])));

        var resumed = await ConnectAsync(Client.ResumeRequest);
        await resumed.FailsAsync(ZkError.NoNode, Exists(Node));
    }

    [Theory]
    [InlineData("FFFFFFFF")]
    [InlineData("7FFFFFFF")]
    [InlineData("00100000")]
    [InlineData("00000003010203")]
    public async Task Malformed_frame_closes_only_its_connection_without_a_reply(string hex)
    {
        await using var beforeHandshake = await ZkConnection.OpenStreamAsync(
            Port,
            cancellationToken: TestCancellationToken
        );
        var afterHandshake = await ConnectAsync();

        await beforeHandshake.WriteAsync(Convert.FromHexString(hex), TestCancellationToken);
        afterHandshake.SendRaw(Convert.FromHexString(hex));

        await AssertClosesWithoutReplyAsync(beforeHandshake);
        await afterHandshake.ClosesAsync();
        await Client.SucceedsAsync(Create(Node));
    }

    [Fact]
    public async Task Truncated_frame_gets_no_reply()
    {
        await using var stream = await ZkConnection.OpenStreamAsync(Port, cancellationToken: TestCancellationToken);

        await stream.WriteAsync(new ConnectRequest().ToFrame().AsMemory(..^1), TestCancellationToken);
        ((NetworkStream)stream).Socket.Shutdown(SocketShutdown.Send);

        await AssertClosesWithoutReplyAsync(stream);
    }

    private static Task<IOException> AssertClosesWithoutReplyAsync(Stream stream) =>
        Assert.ThrowsAnyAsync<IOException>(() => stream.ReadExactlyAsync(new byte[1], TestCancellationToken).AsTask());
}
