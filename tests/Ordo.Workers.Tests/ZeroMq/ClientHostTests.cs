using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Tests.ZeroMq;

/// <summary>A client in this process, and two sockets that stand for its broker.</summary>
[Tier(TestTier.Integration)]
public sealed class ClientHostTests
{
    [Fact]
    public async Task A_client_that_is_stopped_says_so_also_when_its_input_ends_with_it()
    {
        await using var room = new Room(); // It skips this where libzmq is not to be had.
        var nowhere = ZmqEndpoint.Tcp("127.0.0.1", 1);
        using var client = NewClient(nowhere, nowhere, "");
        client.Stop();
        client.Run();
        Assert.True(client.IsStopped);
        Assert.False(client.HasFailed);
    }

    [Fact]
    public async Task A_line_waits_for_the_acknowledgement_of_the_one_before_and_is_sent_again_over_the_next_connection()
    {
        await using var room = new Room();
        using var context = new ZmqContext();
        using var texts = new ZmqSocket(context, ZmqSocketKind.Publish);
        texts.Bind(ZmqEndpoint.Tcp("127.0.0.1", FreePorts.Tcp()));
        var inputs = ZmqEndpoint.Tcp("127.0.0.1", FreePorts.Tcp());
        var tooLong = new string('x', ZmqLimits.FrameBytes + 1);
        await using var hosts = new RunningHosts();
        var client = hosts.Start(
            NewClient(inputs, texts.LastEndpoint(), $"a\n\n{tooLong}\nb\n"),
            client => client.Run(),
            client => client.Stop()
        );
        using (var first = new ZmqSocket(context, ZmqSocketKind.Router))
        {
            first.Bind(inputs);
            Assert.Equal("1 _ a", Said.Text((await ReceiveAsync(first)).Skip(1)));
        }

        using var second = new ZmqSocket(context, ZmqSocketKind.Router);
        await Until.TrueAsync("The port stays taken.", () => HasBound(second, inputs)); // libzmq closes one some time after its socket.
        var again = await ReceiveAsync(second);
        Assert.Equal("1 _ a", Said.Text(again.Skip(1)));
        Assert.True(second.TrySend([again[0], .. Said.Frames("0 _ late")])); // Of another line: it acknowledges nothing.
        Assert.True(second.TrySend([again[0], .. Said.Frames("1 _ ack")]));
        Assert.Equal("2 _ b", Said.Text((await ReceiveAsync(second)).Skip(1)));
        Assert.True(second.TrySend([again[0], .. Said.Frames("2 _ whatever")]));
        await Until.TrueAsync("The client goes on after its input.", () => hosts.HasEnded);
        Assert.True(client.HasFailed); // One line was too long.
        Assert.False(client.IsStopped);
    }

    private static ClientHost NewClient(string inputs, string outputs, string typed) =>
        new(
            inputs,
            outputs,
            new StringReader(typed),
            new ClientConsole(TextWriter.Null, isTerminal: false),
            static _ => { },
            TimeProvider.System
        );

    private static async Task<byte[][]> ReceiveAsync(ZmqSocket socket)
    {
        byte[][]? message = null;
        await Until.TrueAsync("Nothing comes.", () => (message = socket.TryReceive()) is not null);
        return message!;
    }

    private static bool HasBound(ZmqSocket socket, string endpoint)
    {
        try
        {
            socket.Bind(endpoint);
            return true;
        }
        catch (ZmqException taken) when (taken.Reason == "Address already in use")
        {
            return false;
        }
    }
}
