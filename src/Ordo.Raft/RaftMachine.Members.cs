using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.Raft;

// Members come and go by one vote at a time: thesis §4.1 to §4.2.2. As its author found later (raft-dev, July 2015), a
// leader must have committed an entry of its own term before: else an uncommitted change of an earlier leader and its
// own could have separate majorities.
public sealed partial class RaftMachine
{
    private readonly List<(LogIndex Since, Membership Members)> _membershipHistory = []; // The one of the snapshot, and those of the log behind it.
    private VoterSet _voters = null!;
    private FollowerProgress[] _memberProgress = []; // Of all members, this one included, by their numbers.
    private FollowerProgress[] _peerProgress = [];
    private FollowerProgress[] _voterProgress = []; // By place among the voters.
    private long[] _matchIndexBuffer = [];

    /// <summary>Who takes part, by the last entry that says so, committed or not.</summary>
    public Membership Membership => _membershipHistory[^1].Members;

    private bool IsVoter => _voters.IndexOf(_options.Self) >= 0;

    /// <summary>
    /// Whether it may stand for election: until its removal is committed nobody else may be able to win (thesis
    /// §4.2.2).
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

    /// <summary>Who votes, by the same entry.</summary>
    public VoterSet Voters => _voters;

    /// <summary>
    /// Whether this member leads, and another one holds all that was committed at the last heartbeat.
    /// </summary>
    public bool IsFollowerCaughtUp(MemberId member) =>
        Role == RaftRole.Leader
        && FindFollowerProgress(member) is { Mode: ReplicationMode.Pipeline } progress
        && progress.MatchIndex >= _commitIndexAtLastHeartbeat;

    /// <summary>Offers another membership, of which one vote differs at most.</summary>
    /// <remarks>
    /// False when this member does not lead, or the change before is not committed yet: it may be offered again.
    /// </remarks>
    /// <param name="command">It begins with the <see cref="Raft.Membership"/>.</param>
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

    /// <summary>An entry is in the log: what it says of the members is in force.</summary>
    private void TrackMembershipChange(in RaftEntry entry)
    {
        if (entry.Kind == EntryKind.ConfigurationChange)
        {
            _membershipHistory.Add((entry.Index, Membership.Read(entry.Command.Span)));
            RebuildVotersAndProgress();
        }
    }

    /// <summary>Entries were replaced: what they said of the members is void.</summary>
    private void RevertMembershipAfter(LogIndex lastIndex)
    {
        if (_membershipHistory.RemoveAll(membership => membership.Since > lastIndex) > 0)
        {
            RebuildVotersAndProgress();
        }
    }

    /// <summary>A snapshot stands for the log up to an index, and for the membership of that moment.</summary>
    private void RestoreMembershipFromSnapshot(LogIndex index, Membership members)
    {
        _membershipHistory.RemoveAll(membership => membership.Since <= index || membership.Since > _log.LastIndex);
        _membershipHistory.Insert(0, (index, members));
        RebuildVotersAndProgress();
    }

    private void RebuildVotersAndProgress()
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

    /// <summary>Null for somebody who does not take part, or does no more.</summary>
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

    /// <summary>How many voters meet a condition; this one counts if it has a vote.</summary>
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
    /// A leader without a vote goes once that is committed, and has the most advanced voter take over (thesis §4.2.2).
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
