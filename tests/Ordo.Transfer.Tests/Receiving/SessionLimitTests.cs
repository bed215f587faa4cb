using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Relay;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Tests.Fast;

namespace Ordo.Transfer.Tests.Receiving;

/// <summary>
/// Tests the receiver's session limits. Fast-mode sessions count toward the limit for stop-and-wait sessions.
/// Stop-and-wait sessions do not count toward the fast-mode limit, because an attacker could forge them to block
/// fast-mode transfers.
/// </summary>
public sealed class SessionLimitTests : IDisposable
{
    private readonly TransferDirectories _directories = new();

    public void Dispose() => _directories.Dispose();

    [Fact]
    public async Task Fast_session_counts_toward_the_stop_and_wait_session_limit()
    {
        using var receiver = new FastReceiverFixture(
            _directories.DestinationDirectoryPath,
            options: new FastReceiverOptions { MaxSessions = 1 }
        );
        using var throttledRelay = new RelayThread(
            new RelayOptions(new IPEndPoint(IPAddress.Loopback, 0), receiver.LocalEndPoint)
            {
                RateLimitBytesPerSecond = 1_000_000,
            }
        );
        using var sender = new FastSenderHarness(
            throttledRelay.LocalEndPoint,
            [new SendItem(_directories.CreateRandomSourceFile("a", 20_000_000), "a")]
        );
        var sendTask = sender.RunAsync();
        await sender.ProgressThresholdReachedTask;
        using var stopAndWaitClient = new UdpClient();
        stopAndWaitClient.Connect(receiver.LocalEndPoint);
        await SendDatagramAsync(stopAndWaitClient, "s | 0 | b | 5");
        await SendDatagramAsync(stopAndWaitClient, "s | 0 | b | 05");

        // The first start message is ignored. The second offers fast mode, so it is acknowledged despite the limit.
        Assert.Equal(
            "a | 1 | 01024",
            Encoding.ASCII.GetString(
                (await stopAndWaitClient.ReceiveAsync(TestContext.Current.CancellationToken)).Buffer
            )
        );
        sender.Stop();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sendTask);
    }

    private static ValueTask<int> SendDatagramAsync(UdpClient client, string message) =>
        client.SendAsync(Encoding.ASCII.GetBytes(message), TestContext.Current.CancellationToken);
}
