using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// A register entry, which is one issued number or a range. It is read in place from its snapshot record.
/// </summary>
internal readonly ref struct IssuedNumberRow
{
    /// <summary>An upper bound for the length of a record, without its idempotency key.</summary>
    public const int MaxFixedLength = 40;

    /// <summary>
    /// The log position of the command that issued the number. Paged reads and archiving use it to exclude numbers that
    /// were issued after the read began.
    /// </summary>
    public ulong IssuedAtLogPosition { get; init; }

    public DateOnly DocumentDate { get; init; }

    /// <summary>The ID of the user whose quota the number counts against, or 0 if the number has no owner.</summary>
    public ulong OwnerUserId { get; init; }

    /// <summary>
    /// How many numbers a counter passed when an operator raised it, or 0 for an issued number. The real document dates
    /// of a range are unknown, and <see cref="DocumentDate"/> is a date that fits the text of the last number.
    /// </summary>
    public int RangeLength { get; init; }

    /// <summary>
    /// When the number was issued, in Unix milliseconds, according to the member that received the request. The value
    /// is 0 for a range.
    /// </summary>
    public long IssuedAtMs { get; init; }

    /// <summary>The idempotency key of the request that issued the number, or empty if the request had none.</summary>
    public ReadOnlySpan<byte> IdempotencyKey { get; init; }

    /// <summary>
    /// In the first entry of a request with an idempotency key, how many numbers the request received. Otherwise 0.
    /// </summary>
    public int RequestedCount { get; init; }

    /// <summary>The cluster time at which the key's retention ends. Only an indexed entry stores it.</summary>
    public long KeyExpiresAtMs { get; init; }

    /// <summary>Whether the register's key index points to this entry.</summary>
    public bool IsIndexed => RequestedCount > 0;

    public bool IsRange => RangeLength > 0;

    /// <summary>How many numbers the record stands for.</summary>
    public int Count => Math.Max(RangeLength, 1);

    public static IssuedNumberRow Read(ReadOnlySpan<byte> record)
    {
        var reader = new ByteReader(record);
        return Read(ref reader);
    }

    public Charge GetCharge(int recordLength)
    {
        var usage = IsRange ? RegisterFootprint.PerRange : RegisterFootprint.ForEntry(recordLength, IsIndexed);
        return new Charge(QuotaResource.Registers, OwnerUserId, usage);
    }

    public static bool TryRead(ReadOnlySpan<byte> record, out IssuedNumberRow row)
    {
        var reader = new ByteReader(record);
        row = Read(ref reader);
        return reader.IsFullyConsumed
            && row.IsRange == (record[0] == (byte)RegisterRecordKind.NumberRange)
            && row.IssuedAtMs is >= 0 and <= CommandCodec.MaxUnixTimeMs
            && row.KeyExpiresAtMs is >= 0 and <= CommandCodec.MaxUnixTimeMs + IdempotencyKeyRules.MaxRetentionMs
            && (row.IdempotencyKey.IsEmpty ? !row.IsIndexed : IdempotencyKeyRules.IsValid(row.IdempotencyKey));
    }

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)(IsRange ? RegisterRecordKind.NumberRange : RegisterRecordKind.IssuedNumber));
        writer.WriteVarUInt64(IssuedAtLogPosition);
        writer.WriteVarUInt64((ulong)DocumentDate.DayNumber);
        writer.WriteVarUInt64(OwnerUserId);
        if (IsRange)
        {
            writer.WriteVarUInt64((ulong)RangeLength);
            return;
        }

        writer.WriteVarUInt64((ulong)IssuedAtMs);
        writer.WriteVarUInt64((ulong)RequestedCount);
        if (IsIndexed)
        {
            writer.WriteVarUInt64((ulong)KeyExpiresAtMs);
        }

        writer.WriteBytes(IdempotencyKey);
    }

    private static IssuedNumberRow Read(scoped ref ByteReader reader)
    {
        var isRange = reader.ReadByte() == (byte)RegisterRecordKind.NumberRange;
        var row = new IssuedNumberRow
        {
            IssuedAtLogPosition = reader.ReadVarUInt64(),
            DocumentDate = NumberFormatRow.ReadDate(ref reader),
            OwnerUserId = reader.ReadVarUInt64(),
        };
        if (isRange)
        {
            return row with { RangeLength = reader.ReadBoundedVarInt32(RegisterRules.MaxNumbersPerRange) };
        }

        var issuedAtMs = (long)reader.ReadVarUInt64();
        var requestedCount = reader.ReadBoundedVarInt32(RegisterCommand.MaxNumbersPerCommand);
        return row with
        {
            IssuedAtMs = issuedAtMs,
            RequestedCount = requestedCount,
            KeyExpiresAtMs = requestedCount > 0 ? (long)reader.ReadVarUInt64() : 0,
            IdempotencyKey = reader.ReadBytes(reader.RemainingBytes),
        };
    }
}
