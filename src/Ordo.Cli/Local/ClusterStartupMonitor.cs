using System.Collections.Concurrent;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>
/// Reports that a local cluster has started. The monitor first waits for a quorum, and gives each running member up to
/// five seconds to become ready.
/// </summary>
/// <remarks>
/// A member is ready only after a quorum has confirmed a read, so one ready member proves that a quorum exists.
/// Counting running members would not prove it, because learners do not vote, and etcd has a quorum of its own.
/// </remarks>
internal sealed class ClusterStartupMonitor(
    IReadOnlyList<ClusterFileMember> members,
    Func<ClusterFileMember, CancellationToken, Task> waitUntilReady,
    IClusterEventReporter reporter,
    TimeProvider clock
)
{
    /// <summary>
    /// How long to wait for all members. After this time, a quorum is enough to report that the cluster has started.
    /// </summary>
    private static readonly TimeSpan ExpectedStartupTime = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<int, TaskCompletionSource> _exitSignalsByMemberId = new(
        members.Select(member =>
            KeyValuePair.Create(member.Id, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
        )
    );

    /// <summary>Stops waiting for a member that has exited.</summary>
    public void OnMemberExited(ClusterFileMember member) => _exitSignalsByMemberId[member.Id].TrySetResult();

    /// <summary>
    /// Monitors the members until all are ready or the token is canceled. A member that becomes ready after the startup
    /// report gets a report of its own.
    /// </summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var readyTasks = members.ToDictionary(member => member, member => waitUntilReady(member, stop));
        try
        {
            await WaitForQuorumAsync(readyTasks, stop);
            var late = readyTasks.Where(entry => !entry.Value.IsCompleted).Select(entry => entry.Key).ToList();
            reporter.OnQuorumReady([.. members.Except(late)], late);
            await Task.WhenAll(
                late.Select(async member =>
                {
                    await readyTasks[member];
                    reporter.OnLateMemberReady(member);
                })
            );
        }
        catch (OperationCanceledException)
        {
            // The cluster was stopped before all members were ready, so there is nothing more to report.
        }
    }

    /// <summary>
    /// Waits until every member is ready or has exited, for at most <see cref="ExpectedStartupTime"/>. If no member is
    /// ready by then, it keeps waiting for the first ready member.
    /// </summary>
    private async Task WaitForQuorumAsync(Dictionary<ClusterFileMember, Task> readyTasks, CancellationToken stop)
    {
        var gracePeriod = Task.Delay(ExpectedStartupTime, clock, stop);
        await Task.WhenAll(
            readyTasks.Select(entry =>
                Task.WhenAny(entry.Value, _exitSignalsByMemberId[entry.Key.Id].Task, gracePeriod)
            )
        );
        stop.ThrowIfCancellationRequested();
        if (!readyTasks.Values.Any(task => task.IsCompletedSuccessfully))
        {
            // Omit members that have exited from this message, because LocalCluster already reports them.
            var late = members
                .Select(member => member.Id)
                .Where(id => !_exitSignalsByMemberId[id].Task.IsCompleted)
                .ToList();
            if (late.Count > 0)
            {
                StandardError.WriteLine($"not ready yet: member {string.Join(", ", late)}");
            }

            var first = await Task.WhenAny(readyTasks.Values);
            await first; // This throws if the cluster was stopped in the meantime.
        }
    }
}
