using System;
using System.Globalization;

namespace Ordo.Raft;

/// <summary>A Raft term, which has at most one leader. The term is 0 before the first election.</summary>
public readonly record struct Term(long Value) : IComparable<Term>
{
    public static bool operator <(Term left, Term right) => left.Value < right.Value;

    public static bool operator >(Term left, Term right) => left.Value > right.Value;

    public static bool operator <=(Term left, Term right) => left.Value <= right.Value;

    public static bool operator >=(Term left, Term right) => left.Value >= right.Value;

    public Term Next() => new(Value + 1);

    public int CompareTo(Term other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The position of an entry in the log. The first entry has index 1, and 0 means no entry.</summary>
public readonly record struct LogIndex(long Value) : IComparable<LogIndex>
{
    public static LogIndex operator +(LogIndex index, long count) => new(index.Value + count);

    public static LogIndex operator -(LogIndex index, long count) => new(index.Value - count);

    public static long operator -(LogIndex left, LogIndex right) => left.Value - right.Value;

    public static bool operator <(LogIndex left, LogIndex right) => left.Value < right.Value;

    public static bool operator >(LogIndex left, LogIndex right) => left.Value > right.Value;

    public static bool operator <=(LogIndex left, LogIndex right) => left.Value <= right.Value;

    public static bool operator >=(LogIndex left, LogIndex right) => left.Value >= right.Value;

    public static LogIndex Min(LogIndex a, LogIndex b) => a <= b ? a : b;

    public static LogIndex Max(LogIndex a, LogIndex b) => a >= b ? a : b;

    public int CompareTo(LogIndex other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>What an entry holds.</summary>
public enum EntryKind : byte
{
    /// <summary>A client command. Raft does not interpret it.</summary>
    Command = 0,

    /// <summary>
    /// The empty entry that opens a leader's term, so that the entries of earlier terms can be committed (Raft §8).
    /// </summary>
    NoOp = 1,

    /// <summary>
    /// A new cluster configuration. The entry holds a <see cref="Membership"/>, followed by the caller's own data.
    /// </summary>
    ConfigurationChange = 2,
}

/// <summary>One entry of the log.</summary>
public readonly record struct RaftEntry(LogIndex Index, Term Term, EntryKind Kind, ReadOnlyMemory<byte> Command)
{
    /// <summary>The size that counts toward batch and memory limits, which includes a fixed overhead.</summary>
    public int EstimatedBytes => Command.Length + 32;
}
