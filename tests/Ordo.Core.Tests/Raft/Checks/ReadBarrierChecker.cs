using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>
/// A barrier covers everything that any member knew to be committed when it was asked for (paper §8).
/// </summary>
internal sealed class ReadBarrierChecker(CommitSafetyChecker commitChecker) : IStepObserver
{
    private readonly Dictionary<long, LogIndex> _commitIndexAtRequestByBarrierId = [];

    /// <summary>How many barriers passed.</summary>
    public int CompletedBarrierCount { get; private set; }

    public void OnReadBarrierRequested(long barrierId) =>
        _commitIndexAtRequestByBarrierId.Add(barrierId, commitChecker.HighestCommitIndex);

    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        foreach (var (barrierId, index) in effects.CompletedReadBarriers)
        {
            Assert.True(
                _commitIndexAtRequestByBarrierId.Remove(barrierId, out var committed),
                $"Barrier {barrierId} is answered twice or was never asked for."
            );
            Assert.True(
                index >= committed,
                $"Barrier {barrierId} holds at {index}, but {committed} was committed when it was asked for."
            );
            CompletedBarrierCount++;
        }

        foreach (var barrierId in effects.FailedReadBarriers)
        {
            Assert.True(
                _commitIndexAtRequestByBarrierId.Remove(barrierId),
                $"Barrier {barrierId} is answered twice or was never asked for."
            );
        }
    }
}
