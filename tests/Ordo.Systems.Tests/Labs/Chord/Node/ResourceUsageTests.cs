using System.Net.NetworkInformation;
using System.Runtime.CompilerServices;
using Ordo.Systems.Tests.Labs.Chord.Registry;

namespace Ordo.Systems.Tests.Labs.Chord.Node;

/// <summary>Tests that stopped nodes release their resources and that an idle ring does little work.</summary>
[Kind(TestKind.RealTime)]
public sealed class ResourceUsageTests(ITestOutputHelper output) : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();

    private static CancellationToken CancellationToken => TestContext.Current.CancellationToken;

    public void Dispose() => _tempFolder.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stopped_nodes_leak_no_ports_connections_or_hosts(bool graceful)
    {
        var (ports, hosts) = await RunAndStopRingsAsync(graceful);
        await RingWait.UntilAsync(
            () => !HasListener(ports) && CountTcpConnections(ports) == 0,
            "A port or connection is still open."
        );
        await RingWait.UntilAsync(
            () =>
            {
                GC.Collect();
                GC.WaitForPendingFinalizers();
                return !hosts.Exists(host => host.IsAlive);
            },
            "A stopped host is still referenced."
        );
    }

    [Fact]
    public async Task Idle_ring_runs_few_event_loop_steps()
    {
        await using var ring = await InProcessRingHarness.StartStandaloneAsync(6, new Random(1));
        var (start, initialCpuTime) = (TimeProvider.System.GetTimestamp(), Environment.CpuUsage.TotalTime);
        var steps = ring.Nodes.Sum(node => node.Server.NodeHost.EventLoopStepCount);
        await RingWait.UntilAsync(
            () => TimeProvider.System.GetElapsedTime(start) > TimeSpan.FromSeconds(2),
            "The measurement interval did not elapse."
        );
        steps = ring.Nodes.Sum(node => node.Server.NodeHost.EventLoopStepCount) - steps;
        output.WriteLine(
            $"{steps} event loop steps on 6 nodes and {(Environment.CpuUsage.TotalTime - initialCpuTime).TotalMilliseconds} ms of processor in 2 s, other tests included"
        );

        // Each node sends four finger requests and two neighbor requests per second, and answers the same number. Each
        // request takes a few event loop steps. A timer that fired continuously would cause thousands of steps and
        // exceed this limit.
        Assert.InRange(steps, 1, 6 * 2 * 200);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private async Task<(HashSet<int> Ports, List<WeakReference> Hosts)> RunAndStopRingsAsync(bool graceful)
    {
        await using var registry = await RegistryHarness.StartAsync(_tempFolder["data"]);
        var registryRing = await InProcessRingHarness.StartWithRegistryAsync(registry.Address, 2);
        var standaloneRing = await InProcessRingHarness.StartStandaloneAsync(3, new Random(1));
        var ports = new HashSet<int>();
        var hosts = new List<WeakReference>();
        foreach (var ring in new[] { registryRing, standaloneRing })
        {
            await ring.SaveKeysAsync(["a", "b", "c"], new Random(1));
            ports.UnionWith(ring.Nodes.Select(node => node.Address.Port));
            hosts.AddRange(ring.Nodes.Select(node => new WeakReference(node.Server.NodeHost)));
            while (graceful && ring.Nodes.Count > 0)
            {
                await ring.RemoveNodeGracefullyAsync(ring[0]);
            }

            await ring.DisposeAsync();
            ring.Nodes.Clear();
        }

        return (ports, hosts);
    }

    private static bool HasListener(HashSet<int> ports) =>
        IPGlobalProperties
            .GetIPGlobalProperties()
            .GetActiveTcpListeners()
            .Any(listener => ports.Contains(listener.Port));

    private static int CountTcpConnections(HashSet<int> ports) =>
        IPGlobalProperties
            .GetIPGlobalProperties()
            .GetActiveTcpConnections()
            .Count(connection =>
                connection.State == TcpState.Established
                && (ports.Contains(connection.LocalEndPoint.Port) || ports.Contains(connection.RemoteEndPoint.Port))
            );
}
