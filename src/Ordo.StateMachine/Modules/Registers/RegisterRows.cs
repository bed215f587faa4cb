using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The settings of a register.</summary>
/// <param name="EnforcesDateOrder">
/// Whether document dates never decrease within a period. If so, a request with an earlier date gets the date of the
/// previous number.
/// </param>
/// <param name="MaxLength">The maximum length of a formatted number, or 0 for no limit.</param>
/// <param name="CompleteSinceLogPosition">
/// When the register was created or last trimmed. A paged read that began earlier cannot continue.
/// </param>
/// <param name="TrimmedBefore">The periods that start before this day are trimmed.</param>
internal readonly record struct RegisterRow(
    string RegisterName,
    PeriodRule PeriodRule,
    bool EnforcesDateOrder,
    int MaxLength,
    ulong CompleteSinceLogPosition,
    DateOnly TrimmedBefore = default
) : IStateRecord
{
    /// <summary>The ID of <see cref="LastDroppedNumber"/>.</summary>
    public long LastDroppedId { get; init; }

    /// <summary>
    /// The last number of the trimmed periods, or null while they have their counters. A trim drops those from feature
    /// level 2.
    /// </summary>
    public string? LastDroppedNumber { get; init; }

    /// <summary>
    /// A period that starts before this day, and has no row without a series, was closed at <see cref="ClosedAtMs"/>.
    /// It has a value only from feature level 2.
    /// </summary>
    public DateOnly ClosedBefore { get; init; }

    /// <summary>When <see cref="ClosedBefore"/> was last raised, in Unix milliseconds.</summary>
    public long ClosedAtMs { get; init; }

    /// <summary>
    /// The periods that start before this day cannot reopen, because a restore has left their counters too low. It is
    /// never later than <see cref="ClosedBefore"/>.
    /// </summary>
    public DateOnly PermanentlyClosedBefore { get; init; }

    /// <remarks>The row does not store an owner. <see cref="Register"/> charges the owner of the sequence.</remarks>
    public Charge Charge => Charge.None;

    /// <remarks>It checks every field, so that the hash notices a flipped bit in any of them.</remarks>
    private bool HasFieldsOfSecondLevel =>
        LastDroppedId != 0
        || LastDroppedNumber is not null
        || ClosedBefore != default
        || ClosedAtMs != 0
        || PermanentlyClosedBefore != default;

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.Register);
        writer.WriteString(RegisterName);
        PeriodRule.WriteTo(writer);
        writer.WriteBool(EnforcesDateOrder);
        writer.WriteVarUInt64((ulong)MaxLength);
        writer.WriteVarUInt64(CompleteSinceLogPosition);
        writer.WriteVarUInt64((ulong)TrimmedBefore.DayNumber);
        if (HasFieldsOfSecondLevel)
        {
            writer.WriteVarUInt64((ulong)LastDroppedId);
            writer.WriteString(LastDroppedNumber ?? "");
            writer.WriteVarUInt64((ulong)ClosedBefore.DayNumber);
            writer.WriteVarUInt64((ulong)ClosedAtMs);
            writer.WriteVarUInt64((ulong)PermanentlyClosedBefore.DayNumber);
        }
    }

    public static RegisterRow Read(ref ByteReader reader)
    {
        var row = new RegisterRow(
            reader.ReadString(),
            PeriodRule.Read(ref reader),
            reader.ReadBool(),
            reader.ReadBoundedVarInt32(NumberFormat.MaxNumberLength),
            reader.ReadVarUInt64(),
            NumberFormatRow.ReadDate(ref reader)
        );
        if (reader.RemainingBytes > 0)
        {
            row = row with
            {
                LastDroppedId = reader.ReadBoundedVarInt64(long.MaxValue),
                LastDroppedNumber = reader.ReadString() is { Length: > 0 } number ? number : null,
                ClosedBefore = NumberFormatRow.ReadDate(ref reader),
                ClosedAtMs = reader.ReadBoundedVarInt64(CommandCodec.MaxUnixTimeMs),
                PermanentlyClosedBefore = NumberFormatRow.ReadDate(ref reader),
            };
        }

        if (
            row.PeriodRule.Validate() is not null
            || (row.LastDroppedNumber is not null && !row.FollowsPeriodStart(row.TrimmedBefore))
            || (row.PermanentlyClosedBefore != default && !row.FollowsPeriodStart(row.PermanentlyClosedBefore))
            || row.PermanentlyClosedBefore > row.ClosedBefore
        )
        {
            reader.MarkFailed();
        }

        return row;
    }

    private bool FollowsPeriodStart(DateOnly day) => day != default && PeriodRule.IsPeriodStartDate(day.AddDays(-1));
}

/// <summary>A format that applies from one period until the next format takes effect.</summary>
internal readonly record struct NumberFormatRow(DateOnly EffectiveFromDate, string FormatPattern, ulong OwnerUserId)
    : IStateRecord,
        IComparable<NumberFormatRow>
{
    public Charge Charge =>
        new(QuotaResource.Registers, OwnerUserId, RegisterFootprint.ForNumberFormat(FormatPattern.Length));

    public int CompareTo(NumberFormatRow other) => EffectiveFromDate.CompareTo(other.EffectiveFromDate);

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.NumberFormat);
        writer.WriteVarUInt64((ulong)EffectiveFromDate.DayNumber);
        writer.WriteString(FormatPattern);
        writer.WriteVarUInt64(OwnerUserId);
    }

    public static NumberFormatRow Read(ref ByteReader reader) =>
        new(ReadDate(ref reader), reader.ReadString(), reader.ReadVarUInt64());

    internal static DateOnly ReadDate(scoped ref ByteReader reader) =>
        DateOnly.FromDayNumber(reader.ReadBoundedVarInt32(DateOnly.MaxValue.DayNumber));
}

/// <summary>A series that a register has used.</summary>
/// <param name="Index">
/// The number by which the history refers to the series. It counts from 1, in the order of first use.
/// </param>
internal readonly record struct SeriesRow(int Index, string Name, ulong OwnerUserId) : IStateRecord
{
    public Charge Charge => new(QuotaResource.Registers, OwnerUserId, RegisterFootprint.ForSeries(Name.Length));

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)RegisterRecordKind.Series);
        writer.WriteVarUInt64((ulong)Index);
        writer.WriteString(Name);
        writer.WriteVarUInt64(OwnerUserId);
    }
}
