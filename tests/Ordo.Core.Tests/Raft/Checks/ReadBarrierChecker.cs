using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>
/// A barrier covers everything that any member knew to be committed when it was asked for (paper §8).
/// </summary>
internal sealed class ReadBarrierChecker(CommitSafetyChecker commitChecker) : IStepObserver
{
    private readonly Dictionary<long, LogIndex> _commitIndexByBarrierId = [];

    /// <summary>How many barriers passed.</summary>
    public int CompletedCount { get; private set; }

    public void OnReadBarrierRequested(long barrierId) =>
        _commitIndexByBarrierId.Add(barrierId, commitChecker.HighestCommitIndex);

    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        foreach (var (barrierId, index) in effects.CompletedReadBarriers)
        {
            Assert.True(
                _commitIndexByBarrierId.Remove(barrierId, out var committed),
                $"Barrier {barrierId} is answered twice or was never asked for."
            );
            Assert.True(
                index >= committed,
                $"Barrier {barrierId} holds at {index}, but {committed} was committed when it was asked for."
            );
            CompletedCount++;
        }

        foreach (var barrierId in effects.FailedReadBarriers)
        {
            Assert.True(
                _commitIndexByBarrierId.Remove(barrierId),
                $"Barrier {barrierId} is answered twice or was never asked for."
            );
        }
    }
}
