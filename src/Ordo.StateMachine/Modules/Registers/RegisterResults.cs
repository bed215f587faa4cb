using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The payload of <see cref="CommandStatus.NumberTooFarAhead"/>.</summary>
/// <param name="HighestAllowedNumber">The highest number to which one command can raise the counter now.</param>
public sealed record DistantNumber(string Number, string HighestAllowedNumber) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 39, static (ref reader) => new DistantNumber(reader.ReadString(), reader.ReadString()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(Number);
        writer.WriteString(HighestAllowedNumber);
    }
}

/// <summary>The payload of <see cref="CommandStatus.PeriodClosed"/>.</summary>
/// <param name="ClosedAtMs">When the period was closed, in Unix milliseconds.</param>
public sealed record ClosedPeriod(long ClosedAtMs) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 33, static (ref reader) => new ClosedPeriod(reader.ReadVarInt64()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarInt64(ClosedAtMs);
}

/// <summary>The number that a <see cref="VoidNumberCommand"/> has voided, or has found to be void.</summary>
/// <param name="VoidedAtMs">When the number was voided, in Unix milliseconds.</param>
public sealed record VoidedNumber(long Id, long VoidedAtMs, NumberTemplate Template) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 34, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarInt64(Id);
        writer.WriteVarInt64(VoidedAtMs);
        Template.WriteTo(writer);
    }

    private static VoidedNumber Read(ref ByteReader reader) =>
        new(reader.ReadVarInt64(), reader.ReadVarInt64(), NumberTemplate.Read(ref reader));
}

/// <summary>The result of a <see cref="ChangeFormatCommand"/>.</summary>
/// <param name="FromPeriod">The period in which the format begins, or empty if no other format precedes it.</param>
public sealed record ChangedFormat(string FromPeriod) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 38, static (ref reader) => new ChangedFormat(reader.ReadString()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteString(FromPeriod);
}

/// <summary>The payload of <see cref="CommandStatus.PeriodNotFound"/> from feature level 2.</summary>
public sealed record PeriodNaming(PeriodRule Rule) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 41, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => Rule.WriteTo(writer);

    private static PeriodNaming Read(ref ByteReader reader)
    {
        var rule = PeriodRule.Read(ref reader);
        if (rule.Validate() is not null)
        {
            reader.MarkFailed();
        }

        return new PeriodNaming(rule);
    }
}

/// <summary>How many periods have lost their entries or counters to a <see cref="TrimRegisterCommand"/>.</summary>
public sealed record TrimmedRegister(int PeriodCount) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 35, static (ref reader) => new TrimmedRegister(reader.ReadBoundedVarInt32(int.MaxValue)));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarUInt64((ulong)PeriodCount);
}

/// <summary>The oldest period that prevents a <see cref="TrimRegisterCommand"/>.</summary>
/// <param name="KeyRetentionEndsAtMs">
/// When its key retention ends, in Unix milliseconds, or 0 if the period is open.
/// </param>
public sealed record RetainedPeriod(string PeriodName, long KeyRetentionEndsAtMs) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 40, static (ref reader) => new RetainedPeriod(reader.ReadString(), reader.ReadVarInt64()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(PeriodName);
        writer.WriteVarInt64(KeyRetentionEndsAtMs);
    }
}

/// <summary>The payload of <see cref="CommandStatus.NumberTooLong"/>.</summary>
public sealed record OverlongNumber(string Number, int MaxLength) : ResultPayload
{
    internal static ResultDefinition Definition { get; } = new(kind: 36, Read);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(Number);
        writer.WriteVarUInt64((ulong)MaxLength);
    }

    private static OverlongNumber Read(ref ByteReader reader) =>
        new(reader.ReadString(), reader.ReadBoundedVarInt32(NumberFormat.MaxNumberLength));
}

/// <summary>The payload of <see cref="CommandStatus.SeriesConflict"/>.</summary>
public sealed record ConflictingSeries(string Requested, string Existing) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 37, static (ref reader) => new ConflictingSeries(reader.ReadString(), reader.ReadString()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(Requested);
        writer.WriteString(Existing);
    }
}
