using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Ordo.Primitives;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Storage;

namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>Tests the stop-and-wait receiver with real sockets and files.</summary>
[Kind(TestKind.RealTime)]
public sealed class FileReceiverTests : IDisposable
{
    private readonly TemporaryFolder _sourceFolder = new();
    private readonly TemporaryFolder _destinationFolder = new();

    public void Dispose()
    {
        _sourceFolder.Dispose();
        _destinationFolder.Dispose();
    }

    [Fact]
    public async Task Serves_ten_concurrent_clients()
    {
        using var receiver = new StopAndWaitReceiverFixture(new InboxOptions(_destinationFolder.Path));
        var clients = Enumerable
            .Range(0, 10)
            .Select(client =>
                Task.Factory.StartNew(
                    () => receiver.SendFileToReceiver(CreateRandomFile($"{client}", client * 20_000), $"f{client}"),
                    TestContext.Current.CancellationToken,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
            );
        Assert.All(await Task.WhenAll(clients), result => Assert.Equal(StopAndWaitSenderAction.Done, result));
        for (var client = 0; client < 10; client++)
        {
            Assert.Equal(
                File.ReadAllBytes(_sourceFolder[$"{client}"]),
                File.ReadAllBytes(_destinationFolder[$"f{client}"])
            );
        }

        Assert.Equal(10, _destinationFolder.FileAndFolderNames.Count);
    }

    [Fact]
    public void Transfers_a_file_with_the_maximum_buffer_size()
    {
        using var receiver = new StopAndWaitReceiverFixture(
            new InboxOptions(_destinationFolder.Path),
            new StopAndWaitReceiverOptions { MaxDatagramSize = 65_507 }
        );
        Assert.Equal(StopAndWaitSenderAction.Done, receiver.SendFileToReceiver(CreateRandomFile("a", 10_000_000), "a"));
        Assert.Equal(File.ReadAllBytes(_sourceFolder["a"]), File.ReadAllBytes(_destinationFolder["a"]));
    }

    [Fact]
    public void Reports_the_stored_name_when_the_requested_name_exists()
    {
        using var receiver = new StopAndWaitReceiverFixture(new InboxOptions(_destinationFolder.Path));
        var path = CreateRandomFile("a", 10);
        receiver.SendFileToReceiver(path, "a");
        receiver.SendFileToReceiver(path, "x/a");
        receiver.SendFileToReceiver(path, "a");
        Assert.Equal([("a", "a"), ("a", "a.1"), ("a", "a.2")], receiver.StoredFileNames);
    }

    [Fact]
    public async Task Rejected_starts_get_no_response_and_are_reported_locally()
    {
        using var receiver = new StopAndWaitReceiverFixture(
            new InboxOptions(_destinationFolder.Path) { MaxFileSize = 100 }
        );
        using var socket = ConnectUdpSocket(receiver);
        string[] starts = ["s | 0 | .. | 5", "s | 0 | /etc/x | 5", "s | 0 |  | 5", "s | 0 | a | 101"];
        foreach (var start in starts)
        {
            socket.Send(Encoding.UTF8.GetBytes(start));
        }

        await ResendUntilExpectedResponseAsync(socket, "s | 0 | a | 100", "a | 1 | 1024");
        Assert.Equal(starts.Length, receiver.ErrorLines.Count);
        Assert.All(receiver.ErrorLines, line => Assert.Contains("Rejected '", line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Random_traffic_from_other_peers_does_not_disturb_a_transfer()
    {
        var random = new SeededRandom((ulong)TestSeed.Get());
        using var receiver = new StopAndWaitReceiverFixture(
            new InboxOptions(_destinationFolder.Path) { Overwrite = true },
            new StopAndWaitReceiverOptions { MaxSessions = 16 }
        );
        var attackers = Enumerable.Range(0, 6).Select(_ => ConnectUdpSocket(receiver)).ToList();
        using var client = ConnectUdpSocket(receiver);
        await ResendUntilExpectedResponseAsync(client, "s | 0 | client | 2000", "a | 1 | 1024");
        for (var sequence = 1; sequence <= 2000; sequence++)
        {
            for (var i = 0; i < 3; i++)
            {
                attackers[random.Next(attackers.Count)].Send(CreateRandomDatagram(random));
            }

            await ResendUntilExpectedResponseAsync(client, $"d | {sequence} | x", $"a | {sequence + 1}");
        }

        attackers.ForEach(attacker => attacker.Dispose());
        Assert.Equal(new string('x', 2000), File.ReadAllText(_destinationFolder["client"]));
        Assert.Contains(receiver.StoredFileNames, file => file.Name != "client");
        Assert.Contains(receiver.ErrorLines, line => line.Contains("Rejected '", StringComparison.Ordinal));
    }

    /// <summary>Creates a start message, a data message with a plausible sequence number, or random bytes.</summary>
    private static byte[] CreateRandomDatagram(SeededRandom random)
    {
        string[] names = ["x", "y", "x | y", "..", "/x", "", "d/x", "ж", new string('n', 300)];
        switch (random.Next(5))
        {
            case 0:
                return Encoding.UTF8.GetBytes(
                    $"s | {random.Next(3)} | {names[random.Next(names.Length)]} | {(random.NextBool(0.2) ? "0" : "")}{random.Next(4)}"
                );
            case 1:
                return Encoding.UTF8.GetBytes(
                    $"s | {random.NextUInt64()} | x | {random.NextUInt64() >> random.Next(64)}"
                );
            case 2:
            case 3:
                return Encoding.UTF8.GetBytes($"d | {random.Next(5)} | {new string('z', random.Next(4))}");
            default:
                var garbage = new byte[1 + random.Next(40)];
                foreach (ref var value in garbage.AsSpan())
                {
                    value = (byte)random.NextUInt64();
                }

                return garbage;
        }
    }

    private string CreateRandomFile(string name, int size)
    {
        File.WriteAllBytes(_sourceFolder[name], RandomNumberGenerator.GetBytes(size));
        return _sourceFolder[name];
    }

    private static Socket ConnectUdpSocket(StopAndWaitReceiverFixture receiver)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        socket.Connect(receiver.LocalEndPoint);
        return socket;
    }

    /// <summary>
    /// Resends a message until the expected response arrives. Late responses to earlier messages are skipped.
    /// </summary>
    private static async Task ResendUntilExpectedResponseAsync(Socket socket, string message, string expected)
    {
        const int MaxAttempts = 30;
        var buffer = new byte[2000];
        var unexpectedResponses = new List<string>();
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            socket.Send(Encoding.UTF8.GetBytes(message));
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
            timeout.CancelAfter(TimeSpan.FromSeconds(2));
            try
            {
                while (
                    Encoding.UTF8.GetString(buffer, 0, await socket.ReceiveAsync(buffer, timeout.Token)) is var response
                    && response != expected
                )
                {
                    unexpectedResponses.Add(response);
                }

                return;
            }
            catch (OperationCanceledException) when (!TestContext.Current.CancellationToken.IsCancellationRequested)
            {
                // A busy machine can drop datagrams, so retry.
            }
        }

        Assert.Fail(
            $"Expected '{expected}' in response to '{message}', but received: {string.Join(", ", unexpectedResponses)}"
        );
    }
}
