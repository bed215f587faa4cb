using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The first byte of each record that a register stores in the history.</summary>
internal enum RegisterEntryKind : byte
{
    Issued = 1,

    /// <summary>The numbers that a counter passed when an operator raised it.</summary>
    Range = 2,
    Void = 3,
}

/// <summary>The numbers of one request or range. The history stores the record under its last ID.</summary>
/// <param name="DocumentDate">The real dates of a range are unknown. It has one that fits its last number.</param>
/// <param name="KeyExpiresAtMs">The cluster time at which the key's retention ends, or 0 if there is no key.</param>
internal readonly record struct RegisterEntry(
    RegisterEntryKind Kind,
    EntryOrigin Origin,
    long LastId,
    int Count,
    DateOnly DocumentDate,
    string IdempotencyKey = "",
    long KeyExpiresAtMs = 0
)
{
    public long FirstId => LastId - Count + 1;

    public bool IsRange => Kind == RegisterEntryKind.Range;

    public bool Contains(long id) => id >= FirstId && id <= LastId;

    public static RegisterEntry Read(HistoryItem record)
    {
        var reader = new ByteReader(record.Value.Span);
        var entry = new RegisterEntry(
            (RegisterEntryKind)reader.ReadByte(),
            EntryOrigin.Read(ref reader),
            (long)record.Key.Offset,
            reader.ReadBoundedVarInt32(RegisterRules.MaxNumbersPerRange),
            NumberFormatRow.ReadDate(ref reader),
            reader.ReadString(),
            (long)reader.ReadVarUInt64()
        );
        return reader.IsFullyConsumed && entry.Kind is RegisterEntryKind.Issued or RegisterEntryKind.Range
            ? entry
            : throw new HistoryReadException($"The register entry at {record.Key} is malformed.");
    }

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)Kind);
        Origin.WriteTo(writer);
        writer.WriteVarUInt64((ulong)Count);
        writer.WriteVarUInt64((ulong)DocumentDate.DayNumber);
        writer.WriteString(IdempotencyKey);
        writer.WriteVarUInt64((ulong)KeyExpiresAtMs);
    }
}

/// <summary>The void of one number. The history stores the record under the number's ID.</summary>
internal readonly record struct VoidEntry(EntryOrigin Origin, long Id, string Reason)
{
    public static VoidEntry Read(HistoryItem record)
    {
        var reader = new ByteReader(record.Value.Span);
        var kind = (RegisterEntryKind)reader.ReadByte();
        var entry = new VoidEntry(EntryOrigin.Read(ref reader), (long)record.Key.Offset, reader.ReadString());
        return reader.IsFullyConsumed && kind == RegisterEntryKind.Void
            ? entry
            : throw new HistoryReadException($"The void at {record.Key} is malformed.");
    }

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterEntryKind.Void);
        Origin.WriteTo(writer);
        writer.WriteString(Reason);
    }
}

/// <summary>Which command added a record.</summary>
/// <param name="LogPosition">Lets a paged read ignore the records that are newer than its first page.</param>
/// <param name="WallClockMs">The time in Unix milliseconds, according to the member that received the request.</param>
/// <param name="UserId">The sender, whose quota the record counts against, or 0.</param>
internal readonly record struct EntryOrigin(ulong LogPosition, long WallClockMs, ulong UserId)
{
    public static EntryOrigin Of(CommandContext context) =>
        new(context.LogPosition, context.WallClockMs, context.OwnerUserId);

    public static EntryOrigin Read(ref ByteReader reader) =>
        new(reader.ReadVarUInt64(), (long)reader.ReadVarUInt64(), reader.ReadVarUInt64());

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64(LogPosition);
        writer.WriteVarUInt64((ulong)WallClockMs);
        writer.WriteVarUInt64(UserId);
    }
}
