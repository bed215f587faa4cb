using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A command on the register of a sequence.</summary>
public abstract record RegisterCommand(string RegisterName) : Command
{
    /// <summary>
    /// The maximum count of numbers that one command may issue. The limit is low, because the response lists the text
    /// of each number.
    /// </summary>
    public const int MaxNumbersPerCommand = 1000;

    public override string TargetName => RegisterName;

    private protected static string? ValidatePeriodName(string? name) =>
        name is { Length: > 0 and <= NumberFormat.MaxPatternLength }
            ? null
            : "The period name is missing or too long. Specify a period of the sequence, such as 2026 or 2026-12-31.";
}

/// <summary>Creates a sequence with a register, or confirms that it exists with the same settings.</summary>
/// <param name="StartId">The first number of each period.</param>
/// <param name="StartIdsByPeriodName">
/// Overrides the first number of individual periods, for example to migrate a counter in the middle of a year.
/// </param>
/// <param name="MaxLength">The maximum length of a formatted number in UTF-16 code units, or 0 for no limit.</param>
public sealed record CreateRegisterCommand(
    string RegisterName,
    string FormatPattern,
    PeriodRule PeriodRule,
    bool IsChronological = false,
    long StartId = 1,
    long? IdempotencyKeyRetentionMs = null,
    IReadOnlyDictionary<string, long>? StartIdsByPeriodName = null,
    int MaxLength = 0
) : RegisterCommand(RegisterName)
{
    private const int MaxPeriodStartIdCount = 1000;

    internal static CommandDefinition<CreateRegisterCommand> Definition { get; } =
        new(kind: 80, Permission.Write, Read);

    public override IReadOnlyList<(Permission Permission, string Name)> ExtraPermissions =>
        [(Permission.Admin, RegisterName)];

    public override bool OnlyConfirms(IStateView state) => state.Sequences.TryGet(RegisterName, out _);

    public override string? Validate() =>
        SequenceRules.ValidateName(RegisterName)
        ?? PeriodRule.Validate()
        ?? NumberFormat.Validate(FormatPattern, PeriodRule)
        ?? SequenceRules.ValidateStartId(StartId)
        ?? (IdempotencyKeyRetentionMs is { } retention ? IdempotencyKeyRules.ValidateRetention(retention) : null)
        ?? (
            StartIdsByPeriodName is null ? null
            : StartIdsByPeriodName.Count > MaxPeriodStartIdCount
                ? $"A start value can be specified for at most {MaxPeriodStartIdCount} periods. List fewer periods."
            : StartIdsByPeriodName.Select(ValidatePeriodStartId).FirstOrDefault(static error => error is not null)
        )
        ?? ValidateMaxLength();

    public override long EstimateWork(IStateView state) =>
        CommandWork.Moderate + (CommandWork.IndexChange * (StartIdsByPeriodName?.Count ?? 0));

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(FormatPattern);
        PeriodRule.WriteTo(writer);
        writer.WriteBool(IsChronological);
        writer.WriteVarUInt64((ulong)StartId);
        writer.WriteVarUInt64((ulong)(IdempotencyKeyRetentionMs ?? 0));
        writer.WriteVarUInt64((ulong)(StartIdsByPeriodName?.Count ?? 0));
        foreach (
            var (period, start) in (StartIdsByPeriodName ?? new Dictionary<string, long>()).OrderBy(
                static entry => entry.Key,
                StringComparer.Ordinal
            )
        )
        {
            writer.WriteString(period);
            writer.WriteVarUInt64((ulong)start);
        }

        writer.WriteVarUInt64((ulong)MaxLength);
    }

    private static CreateRegisterCommand Read(string name, ref ByteReader reader)
    {
        var command = new CreateRegisterCommand(
            name,
            reader.ReadString(),
            PeriodRule.Read(ref reader),
            reader.ReadBool(),
            (long)reader.ReadVarUInt64(),
            reader.ReadVarUInt64() is > 0 and var retention ? (long)retention : null
        );
        var startIds = new Dictionary<string, long>(StringComparer.Ordinal);
        for (
            var remaining = reader.ReadBoundedVarInt32(MaxPeriodStartIdCount);
            remaining > 0 && !reader.HasFailed;
            remaining--
        )
        {
            if (!startIds.TryAdd(reader.ReadString(), (long)reader.ReadVarUInt64()))
            {
                reader.MarkFailed();
            }
        }

        return command with
        {
            StartIdsByPeriodName = startIds.Count == 0 ? null : startIds,
            MaxLength = reader.ReadBoundedVarInt32(NumberFormat.MaxNumberLength),
        };
    }

    private string? ValidateMaxLength()
    {
        if (MaxLength is < 0 or > NumberFormat.MaxNumberLength)
        {
            return $"A maximum length must be 1 to {NumberFormat.MaxNumberLength}.";
        }

        var highestStartId = StartIdsByPeriodName?.Values.Append(StartId).Max() ?? StartId;
        var example = NumberFormat.Parse(FormatPattern, PeriodRule).FormatExample(highestStartId);
        return MaxLength > 0 && example.Length > MaxLength
            ? $"A first number such as {example} has {example.Length} characters, but the maximum length is "
                + $"{MaxLength}. Shorten the format, or raise the maximum length."
            : null;
    }

    private string? ValidatePeriodStartId(KeyValuePair<string, long> start)
    {
        if (PeriodRule.TryParsePeriodName(start.Key, out _))
        {
            return SequenceRules.ValidateStartId(start.Value);
        }

        var period = start.Key.Length <= ResourceNameRules.MaxLength ? $"period '{start.Key}'" : "period";
        return $"Invalid {period}. Use a name such as {PeriodRule.ExampleName}.";
    }
}

/// <summary>
/// Changes the format of a register from one period on. A period that has numbers keeps its format, even if all of
/// them are void. On success, the payload is <see cref="ChangedFormat"/>.
/// </summary>
/// <param name="FromPeriod">
/// The first period of the format, or an empty string for the period after the last number that is not void.
/// </param>
public sealed record ChangeFormatCommand(string RegisterName, string FormatPattern, string FromPeriod = "")
    : RegisterCommand(RegisterName)
{
    internal static CommandDefinition<ChangeFormatCommand> Definition { get; } =
        new(kind: 81, Permission.Admin, static (name, ref reader) =>
            new(name, reader.ReadString(), reader.ReadString())
        );

    // The required date fields depend on the register's periods, so the state machine checks them.
    public override string? Validate() =>
        SequenceRules.ValidateName(RegisterName)
        ?? NumberFormat.ValidateSyntax(FormatPattern)
        ?? (
            FromPeriod.Length <= NumberFormat.MaxPatternLength
                ? null
                : "The period name is too long. Specify the first period of the format, such as 2027 or 2027-01-01."
        );

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(FormatPattern);
        writer.WriteString(FromPeriod);
    }
}

/// <summary>
/// Issues the next numbers for one document date. The command issues either all requested numbers or none. On success,
/// the payload is <see cref="IssuedIds"/>.
/// </summary>
/// <param name="Series">The series whose counter to use, or an empty string if the format has no series.</param>
/// <param name="Reference">A short text that names the document in the register, such as the ID of an order.</param>
public sealed record IssueNumbersCommand(
    string RegisterName,
    DateOnly DocumentDate,
    int Count = 1,
    string? IdempotencyKey = null,
    string Series = "",
    string? Reference = null
) : RegisterCommand(RegisterName), INumberCommand
{
    internal static CommandDefinition Definition { get; } = NumberRequests<IssueNumbersFields>.Define(kind: 82);

    public override bool FitsInBatch => Count <= BatchCommand.MaxRecordsPerItem;

    public override string? Validate() =>
        SequenceRules.ValidateName(RegisterName)
        ?? PeriodRule.ValidateDate(DocumentDate)
        ?? (
            Count is >= 1 and <= MaxNumbersPerCommand
                ? null
                : $"A count must be 1 to {MaxNumbersPerCommand} for formatted numbers."
        )
        ?? (IdempotencyKey is null ? null : IdempotencyKeyRules.Validate(IdempotencyKey))
        ?? (Reference is null ? null : SequenceRules.ValidateReference(Reference))
        ?? SeriesRules.Validate(Series);

    public override long EstimateWork(IStateView state) => CommandWork.Simple + (CommandWork.PerItem * Count);

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => NextGroupCommand.WriteSingle(writer, this);

    void INumberCommand.WriteRequest(ByteWriter writer)
    {
        writer.WriteVarUInt64((ulong)DocumentDate.DayNumber);
        writer.WriteVarUInt64((ulong)Count);
        KeyDigest.WriteKey(writer, IdempotencyKey);
        writer.WriteString(Series);
        writer.WriteString(Reference ?? "");
    }
}

/// <summary>Voids an issued number, to record that no document uses it.</summary>
/// <param name="FormattedNumber">The formatted number, or an empty string if <paramref name="Id"/> is set.</param>
/// <param name="Id">Selects the number by its ID instead. Only one period may have issued that ID.</param>
public sealed record VoidNumberCommand(string RegisterName, string FormattedNumber, string Reason, long? Id = null)
    : RegisterCommand(RegisterName)
{
    internal static CommandDefinition<VoidNumberCommand> Definition { get; } = new(kind: 83, Permission.Write, Read);

    public override string? Validate() =>
        SequenceRules.ValidateName(RegisterName) ?? ValidateNumber() ?? SequenceRules.ValidateReason(Reason);

    public override long EstimateWork(IStateView state) => CommandWork.Moderate;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(FormattedNumber);
        writer.WriteString(Reason);
        if (Id is { } id)
        {
            writer.WriteVarUInt64((ulong)id);
        }
    }

    private static VoidNumberCommand Read(string name, ref ByteReader reader)
    {
        var (number, reason) = (reader.ReadString(), reader.ReadString());
        return new VoidNumberCommand(name, number, reason, number.Length == 0 ? (long)reader.ReadVarUInt64() : null);
    }

    private string? ValidateNumber() =>
        (FormattedNumber, Id) switch
        {
            ({ Length: > 0 and <= NumberFormat.MaxNumberLength }, null) or ("", >= 0) => null,
            (_, null) =>
                "The number is missing or too long. Specify the full formatted number, such as INV-2026-00017.",
            (_, < 0) => $"An ID must be 0 or more, not {Id}.",
            _ => "Specify either the formatted number or the ID, but not both.",
        };
}

/// <summary>Closes or reopens a period. A closed period issues no numbers.</summary>
public sealed record ClosePeriodCommand(string RegisterName, string PeriodName, bool IsClosed = true)
    : RegisterCommand(RegisterName)
{
    internal static CommandDefinition<ClosePeriodCommand> Definition { get; } =
        new(kind: 84, Permission.Admin, static (name, ref reader) => new(name, reader.ReadString(), reader.ReadBool()));

    public override string? Validate() => SequenceRules.ValidateName(RegisterName) ?? ValidatePeriodName(PeriodName);

    public override long EstimateWork(IStateView state) => CommandWork.Moderate;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(PeriodName);
        writer.WriteBool(IsClosed);
    }
}

/// <summary>Closes a period and all earlier ones, even if they are unused. It must have begun or be in use.</summary>
/// <param name="IsPermanent">Whether the periods can never reopen.</param>
public sealed record ClosePeriodsCommand(string RegisterName, string ThroughPeriodName, bool IsPermanent = false)
    : RegisterCommand(RegisterName)
{
    internal static CommandDefinition<ClosePeriodsCommand> Definition { get; } =
        new(kind: 86, Permission.Admin, static (name, ref reader) => new(name, reader.ReadString(), reader.ReadBool()))
        {
            RequiredFeatureLevel = FeatureLevel.Second,
        };

    public override string? Validate() =>
        SequenceRules.ValidateName(RegisterName) ?? ValidatePeriodName(ThroughPeriodName);

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteString(ThroughPeriodName);
        writer.WriteBool(IsPermanent);
    }
}

/// <summary>
/// Deletes the entries, voids and idempotency keys of a period and of all earlier ones. Each of these periods that has
/// entries must be closed and past the retention of its keys. On success, the payload is <see cref="TrimmedRegister"/>.
/// </summary>
/// <remarks>
/// A trimmed period keeps its format, and can neither reopen nor issue numbers. It keeps its counters only at feature
/// level 1. The trim ends at the last selected period that has entries, so a mistyped year cannot block later ones.
/// </remarks>
public sealed record TrimRegisterCommand(string RegisterName, string ThroughPeriodName) : RegisterCommand(RegisterName)
{
    internal static CommandDefinition<TrimRegisterCommand> Definition { get; } =
        new(kind: 85, Permission.Admin, static (name, ref reader) => new(name, reader.ReadString()));

    public override string? Validate() =>
        SequenceRules.ValidateName(RegisterName) ?? ValidatePeriodName(ThroughPeriodName);

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteString(ThroughPeriodName);
}

/// <summary>The fields of an <see cref="IssueNumbersCommand"/>.</summary>
/// <param name="Series">The series, or an empty string.</param>
/// <param name="Reference">The reference, or an empty string.</param>
internal readonly record struct IssueNumbersFields(
    DateOnly DocumentDate,
    int Count,
    EncodedKey Key,
    string Series,
    string Reference
) : INumberRequest<IssueNumbersFields>
{
    public static IssueNumbersFields Read(ref ByteReader fields) =>
        new(
            NumberFormatRow.ReadDate(ref fields),
            fields.ReadBoundedVarInt32(RegisterCommand.MaxNumbersPerCommand),
            EncodedKey.Read(ref fields),
            SeriesRules.Read(ref fields),
            fields.ReadString()
        );

    public bool IsValid() =>
        PeriodRule.ValidateDate(DocumentDate) is null
        && (Reference.Length == 0 || SequenceRules.ValidateReference(Reference) is null);

    public bool CanShareRunWith(in IssueNumbersFields other) =>
        DocumentDate == other.DocumentDate && Series == other.Series;

    public Command ToCommand(string name, ReadOnlySpan<byte> fields) =>
        new IssueNumbersCommand(
            name,
            DocumentDate,
            Count,
            Key.GetText(fields),
            Series,
            Reference.Length == 0 ? null : Reference
        );
}
