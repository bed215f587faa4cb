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
    private readonly List<(LogIndex Since, Membership Members)> _memberships = []; // The one of the snapshot, and those of the log behind it.
    private VoterSet _voters = null!;
    private Progress[] _progress = []; // Of all members, this one included, by their numbers.
    private Progress[] _others = [];
    private Progress[] _voting = []; // By place among the voters.
    private long[] _matches = [];

    /// <summary>Who takes part, by the last entry that says so, committed or not.</summary>
    public Membership Members => _memberships[^1].Members;

    private bool HasVote => _voters.PlaceOf(_options.Self) >= 0;

    /// <summary>
    /// Whether it may stand for election: until its removal is committed nobody else may be able to win (thesis
    /// §4.2.2).
    /// </summary>
    private bool MayCampaign
    {
        get
        {
            for (var place = _memberships.Count - 1; place >= 0; place--)
            {
                var (since, members) = _memberships[place];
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
    public bool HasCaughtUp(MemberId member) =>
        Role == RaftRole.Leader
        && ProgressOf(member) is { Mode: SendMode.Pipeline } progress
        && progress.Match >= _committedAtHeartbeat;

    /// <summary>Offers another membership, of which one vote differs at most.</summary>
    /// <remarks>
    /// False when this member does not lead, or the change before is not committed yet: it may be offered again.
    /// </remarks>
    /// <param name="command">It begins with the <see cref="Membership"/>.</param>
    public bool TryChange(MemberId origin, ReadOnlyMemory<byte> command)
    {
        if (
            CommitIndex < LogIndex.Max(_termStart, _memberships[^1].Since)
            || !Membership.Read(command.Span).IsStepFrom(Members)
        )
        {
            return false;
        }

        return TryAppend(origin, command, EntryKind.Members, isNews: true);
    }

    /// <summary>An entry is in the log: what it says of the members is in force.</summary>
    private void Follow(in Entry entry)
    {
        if (entry.Kind == EntryKind.Members)
        {
            _memberships.Add((entry.Index, Membership.Read(entry.Command.Span)));
            UseMembers();
        }
    }

    /// <summary>Entries were replaced: what they said of the members is void.</summary>
    private void ForgetMembersBehind(LogIndex last)
    {
        if (_memberships.RemoveAll(membership => membership.Since > last) > 0)
        {
            UseMembers();
        }
    }

    /// <summary>A snapshot stands for the log up to an index, and for the membership of that moment.</summary>
    private void RestartMembersAt(LogIndex index, Membership members)
    {
        _memberships.RemoveAll(membership => membership.Since <= index || membership.Since > _log.Last);
        _memberships.Insert(0, (index, members));
        UseMembers();
    }

    private void UseMembers()
    {
        _voters = new VoterSet(Members.Voters);
        _progress = [.. Members.All.Select(ProgressOrNew)];
        _others = Array.FindAll(_progress, progress => progress.Member != _options.Self);
        _voting = Array.FindAll(_progress, progress => _voters.PlaceOf(progress.Member) >= 0);
        _matches = new long[_voters.Count];
    }

    private Progress ProgressOrNew(MemberId member)
    {
        if (ProgressOf(member) is { } known)
        {
            return known;
        }

        var progress = new Progress(member);
        if (Role == RaftRole.Leader)
        {
            progress.Reset(_log.Last);
        }

        return progress;
    }

    /// <summary>Null for somebody who does not take part, or does no more.</summary>
    private Progress? ProgressOf(MemberId member)
    {
        foreach (var progress in _progress)
        {
            if (progress.Member == member)
            {
                return progress;
            }
        }

        return null;
    }

    /// <summary>How many voters meet a condition; this one counts if it has a vote.</summary>
    private int CountVoters(Predicate<Progress> meets)
    {
        var count = 0;
        foreach (var voter in _voting)
        {
            count += voter.Member == _options.Self || meets(voter) ? 1 : 0;
        }

        return count;
    }

    /// <summary>
    /// A leader without a vote goes once that is committed, and has the most advanced voter take over (thesis §4.2.2).
    /// </summary>
    private void ResignIfRemoved()
    {
        if (HasVote || CommitIndex < _memberships[^1].Since)
        {
            return;
        }

        if (MostAdvanced() is { IsNone: false } next)
        {
            Send(next, new TimeoutNow(Term));
        }

        BecomeFollower(Term, MemberId.None);
    }
}
