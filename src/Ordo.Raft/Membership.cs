using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.Raft;

/// <summary>
/// Who takes part: those with a vote, and learners, who get everything and never vote (thesis §4.2.1).
/// </summary>
/// <remarks>
/// It comes as an entry of its own kind, and is in force from the moment that an entry is in the log (thesis §4.1).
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
            throw new ArgumentException("There must be a voter, and nobody twice.", nameof(voters));
        }
    }

    public IReadOnlyList<MemberId> Voters { get; }

    public IReadOnlyList<MemberId> Learners { get; }

    public IReadOnlyList<MemberId> AllMembers { get; }

    /// <summary>
    /// Reads what stands at the beginning of an entry's command; what follows it there is the driver's.
    /// </summary>
    public static Membership Read(ReadOnlySpan<byte> command)
    {
        var reader = new ByteReader(command);
        return Read(ref reader);
    }

    /// <summary>The same for a reader that goes on behind it.</summary>
    public static Membership Read(ref ByteReader reader)
    {
        var voters = ReadMemberIds(ref reader);
        var learners = ReadMemberIds(ref reader);
        return reader.HasFailed
            ? throw new RaftInvariantException("An entry that changes the members cannot be read.")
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
    /// Whether any majority of the one has a member in common with any majority of the other: one vote differs at most.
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
