using System.Globalization;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Tests.ZeroMq;

/// <summary>
/// Who only listens never sends anything that would fail: the system has to ask whether the other end is there.
/// </summary>
[Tier(TestTier.Integration)]
public sealed class TcpKeepAliveTests
{
    /// <summary>The kernel's name of the timer that asks.</summary>
    private const string KeepAliveTimerCode = "02";

    [Fact]
    public async Task Idle_connection_has_TCP_keepalive_at_both_ends()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "needs /proc");
        await using var harness = new ZmqProcessHarness(); // It skips this where libzmq is not to be had.
        using var context = new ZmqContext();
        using var server = new ZmqSocket(context, ZmqSocketType.Router);
        using var client = new ZmqSocket(context, ZmqSocketType.Dealer);
        server.Bind(ZmqEndpoint.ForTcp("127.0.0.1", TestPortAllocator.AllocateTcp()));
        var endpoint = server.GetBoundEndpoint();
        client.Connect(endpoint);
        client.Send("hello"u8);
        server.Receive();

        // For a moment another timer may run, for what was sent just now.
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
    /// What runs for each end of the connections to a port (proc(5), /proc/net/tcp): addresses in the second and third
    /// column, an established connection is 01, then the queues, then the timer.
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
