using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>Who votes, and what a majority of them is.</summary>
public sealed class VoterSet
{
    private readonly MemberId[] _members;
    private readonly long[] _sortBuffer;

    public VoterSet(IEnumerable<MemberId> members)
    {
        _members = [.. members.OrderBy(m => m.Value)];
        _sortBuffer = new long[_members.Length];
        if (
            _members.Length == 0
            || _members.DistinctBy(m => m.Value).Count() != _members.Length
            || _members.Any(m => m.Value is < 1 or > MemberId.MaxValue)
        )
        {
            throw new ArgumentException(
                $"Voters must be different numbers from 1 to {MemberId.MaxValue}.",
                nameof(members)
            );
        }
    }

    public int Count => _members.Length;

    /// <summary>The smallest number that is more than half.</summary>
    public int QuorumSize => (_members.Length / 2) + 1;

    /// <summary>The voter at a place, ascending by number.</summary>
    public MemberId this[int index] => _members[index];

    /// <summary>The place of a voter, or −1.</summary>
    public int IndexOf(MemberId member) => Array.IndexOf(_members, member);

    /// <summary>How many steps behind one voter another one stands, going round: 1 for the next one.</summary>
    public int GetRingDistance(MemberId from, MemberId to) => (IndexOf(to) - IndexOf(from) + Count) % Count;

    /// <summary>The largest value that a majority has reached; <paramref name="values"/> by place.</summary>
    public long ComputeQuorumIndex(ReadOnlySpan<long> values)
    {
        values.CopyTo(_sortBuffer);
        Array.Sort(_sortBuffer);
        return _sortBuffer[_members.Length - QuorumSize];
    }
}
