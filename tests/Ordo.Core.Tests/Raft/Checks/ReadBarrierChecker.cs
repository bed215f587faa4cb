using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>
/// Checks read barriers, which determine the log index that a linearizable read must wait for (Raft paper, §8). That
/// index must include every entry that any member had committed when the barrier was requested.
/// </summary>
internal sealed class ReadBarrierChecker(CommitSafetyChecker commitChecker) : IStepObserver
{
    private readonly Dictionary<long, LogIndex> _commitIndexAtRequestByBarrierId = [];

    public int CompletedBarrierCount { get; private set; }

    public void OnReadBarrierRequested(long barrierId) =>
        _commitIndexAtRequestByBarrierId.Add(barrierId, commitChecker.HighestCommitIndex);

    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        foreach (var (barrierId, index) in effects.CompletedReadBarriers)
        {
            Assert.True(
                _commitIndexAtRequestByBarrierId.Remove(barrierId, out var committed),
                $"Barrier {barrierId} completed, but it was not pending."
            );
            Assert.True(
                index >= committed,
                $"Barrier {barrierId} completed at index {index}, but {committed} was committed before its request."
            );
            CompletedBarrierCount++;
        }

        foreach (var barrierId in effects.FailedReadBarriers)
        {
            Assert.True(
                _commitIndexAtRequestByBarrierId.Remove(barrierId),
                $"Barrier {barrierId} failed, but it was not pending."
            );
        }
    }
}
