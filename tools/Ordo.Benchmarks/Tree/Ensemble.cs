using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Tree;

/// <summary>Three server processes that speak the ZooKeeper protocol.</summary>
internal abstract class Ensemble : IAsyncDisposable
{
    public const int MemberCount = 3;

    private static readonly TimeSpan ElectionTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LeaderPollInterval = TimeSpan.FromMilliseconds(50);

    public abstract string Name { get; }

    /// <summary>The client port of each member.</summary>
    public abstract IReadOnlyList<int> Ports { get; }

    public abstract IReadOnlyList<int> ProcessIds { get; }

    /// <summary>Waits until a member reports that it leads, and returns its index.</summary>
    public async Task<int> FindLeaderIndexAsync(CancellationToken stop)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(startedAt) < ElectionTimeout)
        {
            foreach (var (index, port) in Ports.Index())
            {
                var status = await ZkConnection.SendCommandAsync(port, "srvr", cancellationToken: stop);
                if (status.Contains("Mode: leader", StringComparison.Ordinal))
                {
                    return index;
                }
            }

            await Task.Delay(LeaderPollInterval, stop);
        }

        throw new CommandException($"{Name} has no leader after {ElectionTimeout.TotalSeconds} s.");
    }

    /// <summary>Forces a garbage collection in a member and returns its live bytes, or null if unsupported.</summary>
    public abstract Task<long?> MeasureLiveHeapAsync(int processId, CancellationToken stop);

    public abstract ValueTask DisposeAsync();
}
