using Ordo.Primitives;
using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Checks;

/// <summary>Checks that a member flushes a term, vote or entry before it sends a message that relies on it.</summary>
internal sealed class PersistBeforeSendChecker : IStepObserver
{
    public void OnStepEnded(RaftTestCluster cluster, RaftTestMember member, RaftEffects effects)
    {
        foreach (var (to, message) in effects.MessagesToSend)
        {
            CheckMessage(cluster, member, to, (RaftMessage)message);
        }
    }

    private static void CheckMessage(RaftTestCluster cluster, RaftTestMember member, MemberId to, RaftMessage message)
    {
        var disk = member.Disk;
        var requiredTerm = message switch
        {
            PreVoteRequest => new Term(message.Term.Value - 1),
            // A granted pre-vote echoes the requested term, and does not rely on the sender's stored state.
            PreVoteReply { Granted: true } => default,
            _ => message.Term,
        };
        Assert.True(
            disk.Term >= requiredTerm,
            $"Member {member.Id} sends {message}, but its disk has term {disk.Term}."
        );
        var isPersisted = message switch
        {
            VoteRequest => disk.Term == message.Term && disk.VotedFor == member.Id,
            VoteReply { Granted: true } => disk.Term == message.Term && disk.VotedFor == to,
            AppendAccepted { MatchIndex: var matchIndex } => HasPersistedUpTo(
                member,
                cluster[to],
                message.Term,
                matchIndex
            ),
            HeartbeatReply { MatchIndex: var matchIndex } => HasPersistedUpTo(
                member,
                cluster[to],
                message.Term,
                matchIndex
            ),
            _ => true,
        };
        Assert.True(isPersisted, $"Member {member.Id} sent {message} before it flushed the vote or the entries.");
    }

    /// <summary>
    /// Returns whether the member's log is flushed and matches the leader's log up to the acknowledged index.
    /// </summary>
    private static bool HasPersistedUpTo(RaftTestMember member, RaftTestMember leader, Term term, LogIndex matchIndex)
    {
        var entryTerm = member.RaftMachine.TermAt(matchIndex);
        var isLeader = leader.IsUp && leader.RaftMachine.Role == RaftRole.Leader && leader.RaftMachine.Term == term;
        return matchIndex < member.RaftMachine.LastCompactedIndex
            || (
                entryTerm is { } localTerm
                && member.Disk.HasEntryInLogOrSnapshot(matchIndex, localTerm)
                && (
                    !isLeader
                    || matchIndex < leader.RaftMachine.LastCompactedIndex
                    || leader.RaftMachine.TermAt(matchIndex) == localTerm
                )
            );
    }
}
