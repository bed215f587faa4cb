using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.Raft;

// Membership changes add or remove one voter at a time (thesis §4.1 to §4.2.2). A leader must commit an entry of its
// own term before it proposes a change (Ongaro's correction on raft-dev, July 2015). Without this rule, the new
// membership and an uncommitted membership of an earlier leader could have quorums that do not overlap.
public sealed partial class RaftMachine
{
    // The memberships in log order. The first comes from the snapshot, and each configuration entry adds one.
    private readonly List<(LogIndex Since, Membership Members)> _membershipHistory = [];
    private VoterSet _voters = null!;
    private FollowerProgress[] _memberProgress = []; // Sorted by member ID. Includes this member.
    private FollowerProgress[] _peerProgress = [];
    private FollowerProgress[] _voterProgress = []; // In the same order as _voters.
    private long[] _matchIndexBuffer = [];

    /// <summary>The latest membership in the log, whether or not it is committed.</summary>
    public Membership Membership => _membershipHistory[^1].Members;

    private bool IsVoter => _voters.IndexOf(_options.Self) >= 0;

    /// <summary>
    /// Whether this member may start an election. A removed voter may do so until its removal is committed, because it
    /// may be the only member that can win (thesis §4.2.2).
    /// </summary>
    private bool CanCampaign
    {
        get
        {
            for (var index = _membershipHistory.Count - 1; index >= 0; index--)
            {
                var (since, members) = _membershipHistory[index];
                if (members.Voters.Contains(_options.Self))
                {
                    return true;
                }

                if (since <= CommitIndex)
                {
                    return false;
                }
            }

            return false;
        }
    }

    /// <summary>The voters of the latest membership.</summary>
    public VoterSet Voters => _voters;

    /// <summary>
    /// Returns whether a follower has every entry that was committed at the last heartbeat. Returns false if this
    /// member is not the leader.
    /// </summary>
    public bool IsFollowerCaughtUp(MemberId member) =>
        Role == RaftRole.Leader
        && FindFollowerProgress(member) is { Mode: ReplicationMode.Pipeline } progress
        && progress.MatchIndex >= _commitIndexAtLastHeartbeat;

    /// <summary>Proposes a membership that differs from the current one by at most one voter.</summary>
    /// <param name="command">The entry's content, which must start with a <see cref="Raft.Membership"/>.</param>
    /// <returns>
    /// False if more than one voter differs, if this member cannot accept proposals, or if the previous change or the
    /// first entry of this term is not committed yet.
    /// </returns>
    public bool TryProposeMembershipChange(MemberId origin, ReadOnlyMemory<byte> command)
    {
        if (
            CommitIndex < LogIndex.Max(_termStartIndex, _membershipHistory[^1].Since)
            || !Membership.Read(command.Span).DiffersByAtMostOneVoter(Membership)
        )
        {
            return false;
        }

        return TryAppendProposal(origin, command, EntryKind.ConfigurationChange, notifyAll: true);
    }

    /// <summary>Activates the membership in a newly appended entry, if it has one.</summary>
    private void TrackMembershipChange(in RaftEntry entry)
    {
        if (entry.Kind == EntryKind.ConfigurationChange)
        {
            _membershipHistory.Add((entry.Index, Membership.Read(entry.Command.Span)));
            ActivateMembership();
        }
    }

    /// <summary>Undoes the membership changes of truncated entries.</summary>
    private void RevertMembershipAfter(LogIndex lastIndex)
    {
        if (_membershipHistory.RemoveAll(membership => membership.Since > lastIndex) > 0)
        {
            ActivateMembership();
        }
    }

    /// <summary>Replaces the membership history up to an index with the snapshot's membership.</summary>
    private void RestoreMembershipFromSnapshot(LogIndex index, Membership members)
    {
        _membershipHistory.RemoveAll(membership => membership.Since <= index || membership.Since > _log.LastIndex);
        _membershipHistory.Insert(0, (index, members));
        ActivateMembership();
    }

    private void ActivateMembership()
    {
        _voters = new VoterSet(Membership.Voters);
        _memberProgress = [.. Membership.AllMembers.Select(GetOrCreateFollowerProgress)];
        _peerProgress = Array.FindAll(_memberProgress, progress => progress.Member != _options.Self);
        _voterProgress = Array.FindAll(_memberProgress, progress => _voters.IndexOf(progress.Member) >= 0);
        _matchIndexBuffer = new long[_voters.Count];
    }

    private FollowerProgress GetOrCreateFollowerProgress(MemberId member)
    {
        if (FindFollowerProgress(member) is { } existing)
        {
            return existing;
        }

        var progress = new FollowerProgress(member);
        if (Role == RaftRole.Leader)
        {
            progress.ResetForNewTerm(_log.LastIndex);
        }

        return progress;
    }

    /// <summary>Returns a member's progress, or null if it is not in the current membership.</summary>
    private FollowerProgress? FindFollowerProgress(MemberId member)
    {
        foreach (var progress in _memberProgress)
        {
            if (progress.Member == member)
            {
                return progress;
            }
        }

        return null;
    }

    /// <summary>Counts the voters that meet a condition. If this member is a voter, it always counts.</summary>
    private int CountVotersWhere(Predicate<FollowerProgress> predicate)
    {
        var count = 0;
        foreach (var voter in _voterProgress)
        {
            count += voter.Member == _options.Self || predicate(voter) ? 1 : 0;
        }

        return count;
    }

    /// <summary>
    /// Steps down once the leader's own removal is committed, and asks the most up-to-date voter to take over (thesis
    /// §4.2.2).
    /// </summary>
    private void StepDownIfRemoved()
    {
        if (IsVoter || CommitIndex < _membershipHistory[^1].Since)
        {
            return;
        }

        if (FindMostUpToDateVoter() is { IsNone: false } successor)
        {
            Send(successor, new TimeoutNow(Term));
        }

        BecomeFollower(Term, MemberId.None);
    }
}
