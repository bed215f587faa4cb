using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What became of a number. It is also the first byte of each record that a register stores.</summary>
public enum RegisterEntryKind : byte
{
    Issued,

    /// <summary>An operator has advanced the counter past the number.</summary>
    Skipped,

    /// <summary>A restore has lost the entry, and an operator has reported this or a higher number as used.</summary>
    Restored,

    Void,
}

/// <summary>The numbers of one request or range. The history stores the record under its last ID.</summary>
/// <param name="DocumentDate">The real dates of a range are unknown. It has one that fits its last number.</param>
/// <param name="KeyRetentionEndsAtMs">
/// The cluster time at which the key's retention ends, or 0 if there is no key.
/// </param>
internal readonly record struct RegisterEntry(
    RegisterEntryKind Kind,
    EntryOrigin Origin,
    long LastId,
    long Count,
    DateOnly DocumentDate,
    string IdempotencyKey = "",
    long KeyRetentionEndsAtMs = 0
)
{
    /// <summary>What the request said about its document, or empty.</summary>
    public string Reference { get; init; } = "";

    /// <summary>Why a range was added, or empty.</summary>
    public string Reason { get; init; } = "";

    public long FirstId => LastId - Count + 1;

    public bool IsRange => Kind is RegisterEntryKind.Skipped or RegisterEntryKind.Restored;

    public bool Contains(long id) => id >= FirstId && id <= LastId;

    public static RegisterEntry Read(HistoryItem record)
    {
        var reader = new ByteReader(record.Value.Span);
        var entry = new RegisterEntry(
            (RegisterEntryKind)reader.ReadByte(),
            EntryOrigin.Read(ref reader),
            (long)record.Key.Offset,
            (long)reader.ReadVarUInt64(),
            NumberFormatRow.ReadDate(ref reader),
            reader.ReadString(),
            (long)reader.ReadVarUInt64()
        )
        {
            Reference = reader.ReadString(),
            Reason = reader.ReadString(),
        };
        return reader.IsFullyConsumed && (entry.IsRange || entry.Kind == RegisterEntryKind.Issued)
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
        writer.WriteVarUInt64((ulong)KeyRetentionEndsAtMs);
        writer.WriteString(Reference);
        writer.WriteString(Reason);
    }
}

/// <summary>The void of one number. The history stores the record under the number's ID.</summary>
internal readonly record struct VoidEntry(EntryOrigin Origin, long Id, string Reason)
{
    /// <summary>
    /// A date that fits the text with which a number inside a range was voided. Null if the register knew the text, if
    /// the void did not state it, or before feature level 2.
    /// </summary>
    public DateOnly? StatedDate { get; init; }

    public static VoidEntry Read(HistoryItem record)
    {
        var reader = new ByteReader(record.Value.Span);
        var kind = (RegisterEntryKind)reader.ReadByte();
        var entry = new VoidEntry(EntryOrigin.Read(ref reader), (long)record.Key.Offset, reader.ReadString())
        {
            StatedDate = reader.RemainingBytes > 0 ? NumberFormatRow.ReadDate(ref reader) : null,
        };
        return reader.IsFullyConsumed && kind == RegisterEntryKind.Void
            ? entry
            : throw new HistoryReadException($"The void at {record.Key} is malformed.");
    }

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterEntryKind.Void);
        Origin.WriteTo(writer);
        writer.WriteString(Reason);
        if (StatedDate is { } date)
        {
            writer.WriteVarUInt64((ulong)date.DayNumber);
        }
    }
}

/// <summary>Which command added a record.</summary>
/// <param name="LogPosition">Lets a paged read ignore the records that are newer than its first page.</param>
/// <param name="WallClockMs">The time in Unix milliseconds, according to the member that received the request.</param>
/// <param name="UserName">The sender, or empty if that was no user. Unlike an ID, a name outlives its user.</param>
/// <param name="Subject">The subject of the sender's JSON Web Token, or empty. Only voids and ranges have one.</param>
internal readonly record struct EntryOrigin(ulong LogPosition, long WallClockMs, string UserName, string Subject = "")
{
    /// <summary>Returns the origin of issued numbers. A subject would often double the size of their entry.</summary>
    public static EntryOrigin Of(CommandContext context) =>
        new(context.LogPosition, context.WallClockMs, context.User?.Name ?? "");

    /// <summary>
    /// Returns the origin of a void or a range. Several people can share a user, so it names the subject.
    /// </summary>
    public static EntryOrigin WithSubject(CommandContext context) =>
        Of(context) with
        {
            Subject = context.Sender.Subject ?? "",
        };

    public static EntryOrigin Read(ref ByteReader reader) =>
        new(reader.ReadVarUInt64(), (long)reader.ReadVarUInt64(), reader.ReadString(), reader.ReadString());

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteVarUInt64(LogPosition);
        writer.WriteVarUInt64((ulong)WallClockMs);
        writer.WriteString(UserName);
        writer.WriteString(Subject);
    }
}
