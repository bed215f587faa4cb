using System.Globalization;
using Ordo.Systems.Labs.Broker.ZeroMq;

namespace Ordo.Systems.Tests.Labs.Broker;

/// <summary>Tests TCP keep-alive. A socket that never sends needs keep-alive to detect a dead peer.</summary>
[Tier(TestTier.Integration)]
public sealed class TcpKeepAliveTests
{
    /// <summary>The value that the timer column of /proc/net/tcp shows while the keep-alive timer is active.</summary>
    private const string KeepAliveTimerCode = "02";

    [Fact]
    public async Task Idle_connection_has_TCP_keepalive_at_both_ends()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs /proc");
        ZmqProcessHarness.RequireLibzmq();
        using var context = new ZmqContext();
        using var server = new ZmqSocket(context, ZmqSocketType.Router);
        using var client = new ZmqSocket(context, ZmqSocketType.Dealer);
        server.Bind(ZmqEndpoint.ForTcp("127.0.0.1", TestPortAllocator.AllocateTcp()));
        var endpoint = server.GetBoundEndpoint();
        client.Connect(endpoint);
        client.Send("hello"u8);
        server.Receive();

        // The kernel may briefly show the retransmission timer of the last message instead of the keep-alive timer, so
        // poll until the keep-alive timer appears.
        var port = int.Parse(endpoint[(endpoint.LastIndexOf(':') + 1)..], CultureInfo.InvariantCulture);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(Eventually.DefaultTimeout);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (ReadKernelTcpTimerCodes(port) is not [KeepAliveTimerCode, KeepAliveTimerCode])
        {
            await timer.WaitForNextTickAsync(timeout.Token);
        }
    }

    /// <summary>
    /// Returns the active timer of each end of the connections to a port. In /proc/net/tcp, the zero-based columns 1
    /// and 2 are the addresses, 3 is the state (01 is established) and 5 is the timer.
    /// </summary>
    private static string[] ReadKernelTcpTimerCodes(int port) =>
        [
            .. File.ReadLines("/proc/net/tcp")
                .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .Where(columns =>
                    columns[3] == "01"
                    && (
                        columns[1].EndsWith($":{port:X4}", StringComparison.Ordinal)
                        || columns[2].EndsWith($":{port:X4}", StringComparison.Ordinal)
                    )
                )
                .Select(columns => columns[5][..2]),
        ];
}
