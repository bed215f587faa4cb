using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>Who votes, and what a majority of them is.</summary>
public sealed class VoterSet
{
    private readonly MemberId[] _voterIds;
    private readonly long[] _sortBuffer;

    public VoterSet(IEnumerable<MemberId> members)
    {
        _voterIds = [.. members.OrderBy(m => m.Value)];
        _sortBuffer = new long[_voterIds.Length];
        if (
            _voterIds.Length == 0
            || _voterIds.DistinctBy(m => m.Value).Count() != _voterIds.Length
            || _voterIds.Any(m => m.Value is < 1 or > MemberId.MaxValue)
        )
        {
            throw new ArgumentException(
                $"Voters must be different numbers from 1 to {MemberId.MaxValue}.",
                nameof(members)
            );
        }
    }

    public int Count => _voterIds.Length;

    /// <summary>The smallest number that is more than half.</summary>
    public int QuorumSize => (_voterIds.Length / 2) + 1;

    /// <summary>The voter at a place, ascending by number.</summary>
    public MemberId this[int index] => _voterIds[index];

    /// <summary>The place of a voter, or −1.</summary>
    public int IndexOf(MemberId member) => Array.IndexOf(_voterIds, member);

    /// <summary>How many steps behind one voter another one stands, going round: 1 for the next one.</summary>
    public int GetRingDistance(MemberId from, MemberId to) => (IndexOf(to) - IndexOf(from) + Count) % Count;

    /// <summary>The largest value that a majority has reached; <paramref name="values"/> by place.</summary>
    public long ComputeQuorumIndex(ReadOnlySpan<long> values)
    {
        values.CopyTo(_sortBuffer);
        Array.Sort(_sortBuffer);
        return _sortBuffer[_voterIds.Length - QuorumSize];
    }
}
