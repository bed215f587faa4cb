using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>
/// Checks that a read barrier covers every entry that any member had committed when the barrier was requested (Raft
/// paper, §8).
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
