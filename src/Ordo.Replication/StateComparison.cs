using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication;

/// <summary>
/// Compares this member's state with the others' after equal entries, and throws when no majority agrees (PROMISES 9b).
/// </summary>
/// <remarks>
/// A member tells the hash of its state with its status; one that is behind keeps it until it gets there.
/// </remarks>
internal sealed class StateComparison
{
    private static readonly LogIndex Never = new(long.MaxValue);

    private readonly Dictionary<MemberId, (LogIndex Applied, StateHash Hash)> _ahead = [];
    private readonly HashSet<MemberId> _agree = [];
    private readonly HashSet<MemberId> _differ = [];
    private LogIndex _next = Never;

    /// <summary>How many members are heard here: those who vote, or all where none does.</summary>
    public required int Members { get; set; }

    public void Hear(MemberId from, LogIndex applied, StateHash hash, LogIndex own, OrdoState state)
    {
        if (applied > own)
        {
            _ahead[from] = (applied, hash);
            _next = LogIndex.Min(_next, applied);
        }
        else if (applied == own)
        {
            Judge(from, hash, own, state);
        }
    }

    /// <summary>Another member has ended: its next life has another state.</summary>
    public void Forget(MemberId member)
    {
        _ahead.Remove(member);
        _agree.Remove(member);
        _differ.Remove(member);
    }

    public void Applied(LogIndex own, OrdoState state)
    {
        if (own < _next)
        {
            return;
        }

        _next = Never;
        foreach (var (from, (applied, hash)) in _ahead)
        {
            if (applied > own)
            {
                _next = LogIndex.Min(_next, applied);
                continue;
            }

            _ahead.Remove(from);
            if (applied == own)
            {
                Judge(from, hash, own, state);
            }
        }
    }

    /// <summary>
    /// Who is told a difference twice has heard everybody else meanwhile, and goes on only with a majority that agrees.
    /// </summary>
    private void Judge(MemberId from, StateHash hash, LogIndex own, OrdoState state)
    {
        if (hash == state.Hash)
        {
            _agree.Add(from);
            _differ.Remove(from);
            return;
        }

        _agree.Remove(from);
        if (!_differ.Add(from) && 2 * (1 + _agree.Count) <= Members)
        {
            throw new StateCorruptException(
                $"After entry {own} the state of this member is not that of member {string.Join(" and ", _differ.Select(member => member.Value).Order())}, and no majority is known to agree with it. "
                    + "Start it again: it recovers from its snapshot and its log. If it says this once more, members have ordered different things: see docs/OPERATIONS.md, \"Never restore a directory\"."
            );
        }
    }
}
