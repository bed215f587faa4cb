using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>The voters of a cluster, sorted by ID, with quorum calculations.</summary>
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
                $"At least one voter is required, and voter IDs must be unique and from 1 to {MemberId.MaxValue}.",
                nameof(members)
            );
        }
    }

    public int Count => _voterIds.Length;

    /// <summary>The smallest number of voters that is a majority.</summary>
    public int QuorumSize => (_voterIds.Length / 2) + 1;

    public MemberId this[int index] => _voterIds[index];

    /// <summary>Returns the index of a voter, or -1 if the member is not a voter.</summary>
    public int IndexOf(MemberId member) => Array.IndexOf(_voterIds, member);

    /// <summary>
    /// Counts the steps from one voter to another in ID order, wrapping around at the end. With voters 1, 2 and 3, the
    /// distance from 3 to 1 is one step.
    /// </summary>
    public int GetRingDistance(MemberId from, MemberId to) => (IndexOf(to) - IndexOf(from) + Count) % Count;

    /// <summary>
    /// Takes one value per voter, and returns the highest value that a quorum has reached. For example, the match
    /// indexes 5, 7 and 9 give 7.
    /// </summary>
    public long ComputeQuorumIndex(ReadOnlySpan<long> values)
    {
        values.CopyTo(_sortBuffer);
        Array.Sort(_sortBuffer);
        return _sortBuffer[_voterIds.Length - QuorumSize];
    }
}
