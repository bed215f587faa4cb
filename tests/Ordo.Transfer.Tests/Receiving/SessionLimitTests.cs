using System.Net;
using System.Net.Sockets;
using System.Text;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Relay;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Tests.Fast;

namespace Ordo.Transfer.Tests.Receiving;

/// <summary>
/// Tests the receiver's session limits. To admit a stop-and-wait session, the receiver counts the sessions of both
/// protocols. To admit a fast-mode session, it counts only fast-mode sessions. Otherwise, an attacker could block fast
/// mode by forging stop-and-wait sessions.
/// </summary>
[Kind(TestKind.RealTime)]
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

        // The receiver is at its session limit, so it ignores the first start message. It acknowledges the second,
        // because the leading zero in "05" asks for fast mode.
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
