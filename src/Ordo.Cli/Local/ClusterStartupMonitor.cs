using System.Collections.Concurrent;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Cli.Local;

/// <summary>Reports when the cluster has a quorum, and every member is ready, has exited or is late.</summary>
/// <remarks>
/// A member is ready only after a quorum has confirmed a read, so one ready member is proof of a quorum. Counting
/// members would be wrong, because learners and members on etcd do not vote.
/// </remarks>
internal sealed class ClusterStartupMonitor(
    IReadOnlyList<ClusterFileMember> members,
    Func<ClusterFileMember, CancellationToken, Task> waitUntilReady,
    IClusterEventReporter reporter
)
{
    /// <summary>A member that is not ready after this time counts as late.</summary>
    private static readonly TimeSpan ExpectedStartupTime = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<int, TaskCompletionSource> _exitSignalsByMemberId = new(
        members.Select(member =>
            KeyValuePair.Create(member.Id, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
        )
    );

    /// <summary>Stops waiting for a member that has exited.</summary>
    public void OnMemberExited(ClusterFileMember member) => _exitSignalsByMemberId[member.Id].TrySetResult();

    /// <summary>Runs until all members are ready or it is canceled. Late members are reported individually.</summary>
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
            // Stopped before all were ready.
        }
    }

    /// <summary>Waits until each member is ready, has exited or is late, and then until one is ready.</summary>
    private async Task WaitForQuorumAsync(Dictionary<ClusterFileMember, Task> readyTasks, CancellationToken stop)
    {
        var gracePeriod = Task.Delay(ExpectedStartupTime, stop);
        await Task.WhenAll(
            readyTasks.Select(entry =>
                Task.WhenAny(entry.Value, _exitSignalsByMemberId[entry.Key.Id].Task, gracePeriod)
            )
        );
        stop.ThrowIfCancellationRequested();
        if (!readyTasks.Values.Any(task => task.IsCompletedSuccessfully))
        {
            // LocalCluster reports the members that have exited.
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
