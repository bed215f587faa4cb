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
        All = [.. Voters.Concat(Learners).OrderBy(member => member.Value)];
        if (Voters.Count == 0 || All.DistinctBy(member => member.Value).Count() != All.Count)
        {
            throw new ArgumentException("There must be a voter, and nobody twice.", nameof(voters));
        }
    }

    public IReadOnlyList<MemberId> Voters { get; }

    public IReadOnlyList<MemberId> Learners { get; }

    public IReadOnlyList<MemberId> All { get; }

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
        var voters = ReadMembers(ref reader);
        var learners = ReadMembers(ref reader);
        return reader.Failed
            ? throw new OrderInvariantException("An entry that changes the members cannot be read.")
            : new Membership(voters, learners);
    }

    public void Write(ByteWriter writer)
    {
        foreach (var members in new[] { Voters, Learners })
        {
            writer.Byte((byte)members.Count);
            foreach (var member in members)
            {
                writer.Byte((byte)member.Value);
                writer.Var((ulong)member.Life);
            }
        }
    }

    /// <summary>
    /// Whether any majority of the one has a member in common with any majority of the other: one vote differs at most.
    /// </summary>
    public bool IsStepFrom(Membership before) =>
        Voters.Except(before.Voters).Count() + before.Voters.Except(Voters).Count() <= 1;

    private static List<MemberId> ReadMembers(ref ByteReader reader)
    {
        var members = new List<MemberId>();
        for (var left = reader.Byte(); left > 0 && !reader.Failed; left--)
        {
            members.Add(new MemberId(reader.Byte(), reader.Count(int.MaxValue)));
        }

        return members;
    }
}
