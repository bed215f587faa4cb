using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>
/// A barrier covers everything that any member knew to be committed when it was asked for (paper §8).
/// </summary>
internal sealed class ReadBarrierChecker(CommitSafetyChecker commitChecker) : IStepObserver
{
    private readonly Dictionary<long, LogIndex> _commitIndexByTicket = [];

    /// <summary>How many barriers passed.</summary>
    public int CompletedCount { get; private set; }

    public void OnReadBarrierRequested(long ticket) =>
        _commitIndexByTicket.Add(ticket, commitChecker.HighestCommitIndex);

    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        foreach (var (ticket, index) in effects.CompletedReadBarriers)
        {
            Assert.True(
                _commitIndexByTicket.Remove(ticket, out var committed),
                $"Barrier {ticket} is answered twice or was never asked for."
            );
            Assert.True(
                index >= committed,
                $"Barrier {ticket} holds at {index}, but {committed} was committed when it was asked for."
            );
            CompletedCount++;
        }

        foreach (var ticket in effects.FailedReadBarriers)
        {
            Assert.True(
                _commitIndexByTicket.Remove(ticket),
                $"Barrier {ticket} is answered twice or was never asked for."
            );
        }
    }
}
