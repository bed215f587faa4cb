using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>The voters and learners of a cluster. Learners replicate the log but do not vote (thesis §4.2.1).</summary>
/// <remarks>
/// A member uses a new membership as soon as it appends the entry, without waiting for the commit (thesis §4.1).
/// </remarks>
public sealed class Membership
{
    public Membership(IEnumerable<MemberId> voters, IEnumerable<MemberId>? learners = null)
    {
        Voters = [.. voters.OrderBy(member => member.Value)];
        Learners = [.. (learners ?? []).OrderBy(member => member.Value)];
        AllMembers = [.. Voters.Concat(Learners).OrderBy(member => member.Value)];
        if (Voters.Count == 0 || AllMembers.DistinctBy(member => member.Value).Count() != AllMembers.Count)
        {
            throw new ArgumentException(
                "A membership requires at least one voter and " + "unique member IDs.",
                nameof(voters)
            );
        }
    }

    public IReadOnlyList<MemberId> Voters { get; }

    public IReadOnlyList<MemberId> Learners { get; }

    public IReadOnlyList<MemberId> AllMembers { get; }

    /// <summary>Reads the membership at the start of a configuration entry, and ignores the rest.</summary>
    public static Membership Read(ReadOnlySpan<byte> command)
    {
        var reader = new ByteReader(command);
        return Read(ref reader);
    }

    /// <summary>Reads a membership and advances the reader past it.</summary>
    public static Membership Read(ref ByteReader reader)
    {
        var voters = ReadMemberIds(ref reader);
        var learners = ReadMemberIds(ref reader);
        return reader.HasFailed
            ? throw new RaftInvariantException("A cluster configuration entry is malformed.")
            : new Membership(voters, learners);
    }

    public void Write(ByteWriter writer)
    {
        foreach (var members in new[] { Voters, Learners })
        {
            writer.WriteByte((byte)members.Count);
            foreach (var member in members)
            {
                writer.WriteByte((byte)member.Value);
                writer.WriteVarUInt64((ulong)member.Generation);
            }
        }
    }

    /// <summary>
    /// Returns whether at most one voter was added or removed, which guarantees that old and new quorums overlap.
    /// </summary>
    public bool DiffersByAtMostOneVoter(Membership previous) =>
        Voters.Except(previous.Voters).Count() + previous.Voters.Except(Voters).Count() <= 1;

    private static List<MemberId> ReadMemberIds(ref ByteReader reader)
    {
        var members = new List<MemberId>();
        for (var remaining = reader.ReadByte(); remaining > 0 && !reader.HasFailed; remaining--)
        {
            members.Add(new MemberId(reader.ReadByte(), reader.ReadBoundedVarInt32(int.MaxValue)));
        }

        return members;
    }
}
