using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A command on the register of a sequence.</summary>
public abstract record RegisterCommand(string RegisterName) : Command
{
    /// <summary>The most numbers that one command may take: each has a line of its own.</summary>
    public const int MaxNumbersPerCommand = 1000;

    private const int MaxVoidReasonLength = 500;

    /// <summary>Reads one of these commands but for <see cref="IssueNumbersCommand"/>, which is read in place.</summary>
    internal static RegisterCommand Read(CommandKind kind, scoped ref ByteReader reader)
    {
        var name = reader.ReadString();
        RegisterCommand? command = kind switch
        {
            CommandKind.CreateRegister => CreateRegisterCommand.Read(name, ref reader),
            CommandKind.SetFormat => new SetFormatCommand(name, reader.ReadString()),
            CommandKind.VoidNumber => new VoidNumberCommand(name, reader.ReadString(), reader.ReadString()),
            CommandKind.ClosePeriod => new ClosePeriodCommand(name, reader.ReadString(), reader.ReadBool()),
            CommandKind.ArchiveNumbers => new ArchiveNumbersCommand(name, reader.ReadString(), reader.ReadVarUInt64()),
            _ => null,
        };
        if (command is null || reader.HasFailed || command.Validate() is not null)
        {
            reader.MarkFailed();
        }

        return command ?? new SetFormatCommand(name, "");
    }

    internal override void WriteFields(ByteWriter writer) => writer.WriteString(RegisterName);

    private protected static string? ValidateVoidReason(string? reason) =>
        reason is { Length: > 0 and <= MaxVoidReasonLength }
        && !string.IsNullOrWhiteSpace(reason)
        && !reason.Any(char.IsControl)
            ? null
            : $"A reason must be 1 to {MaxVoidReasonLength} characters on one line.";
}

/// <summary>Creates a sequence with a register; the same again changes nothing.</summary>
/// <param name="StartId">The first number of each period.</param>
/// <param name="StartIdsByPeriodName">Periods by name that begin with another number, as counters do that come from elsewhere in the
/// middle of a year.</param>
public sealed record CreateRegisterCommand(
    string RegisterName,
    string FormatPattern,
    PeriodRule PeriodRule,
    bool IsChronological = false,
    long StartId = 1,
    long? IdempotencyKeyRetentionMs = null,
    IReadOnlyDictionary<string, long>? StartIdsByPeriodName = null
) : RegisterCommand(RegisterName)
{
    private const int MaxPeriodStartIdCount = 1000;

    internal override CommandKind Kind => CommandKind.CreateRegister;

    public override string? Validate() =>
        ResourceNameRules.Validate(RegisterName)
        ?? PeriodRule.Validate()
        ?? NumberFormat.Validate(FormatPattern, PeriodRule)
        ?? SequenceRules.ValidateStartId(StartId)
        ?? (IdempotencyKeyRetentionMs is { } retention ? IdempotencyKeyRules.ValidateRetention(retention) : null)
        ?? (
            StartIdsByPeriodName is null ? null
            : StartIdsByPeriodName.Count > MaxPeriodStartIdCount
                ? $"At most {MaxPeriodStartIdCount} periods can have a start of their own."
            : StartIdsByPeriodName.Select(ValidatePeriodStartId).FirstOrDefault(static error => error is not null)
        );

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteString(FormatPattern);
        writer.WriteByte((byte)PeriodRule.Kind);
        writer.WriteVarUInt64((ulong)PeriodRule.YearStartMonthDay);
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
    }

    internal static CreateRegisterCommand Read(string name, scoped ref ByteReader reader)
    {
        var command = new CreateRegisterCommand(
            name,
            reader.ReadString(),
            new PeriodRule((PeriodKind)reader.ReadByte(), reader.ReadBoundedVarInt32(int.MaxValue)),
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

        return startIds.Count == 0 ? command : command with { StartIdsByPeriodName = startIds };
    }

    private string? ValidatePeriodStartId(KeyValuePair<string, long> start) =>
        PeriodRule.TryParsePeriodName(start.Key, out _)
            ? SequenceRules.ValidateStartId(start.Value)
            : $"'{start.Key}' is no period of these numbers; such as {PeriodRule.GetPeriodName(PeriodRule.GetPeriodStartDate(new DateOnly(2026, 12, 31)))}.";
}

/// <summary>Has numbers printed in another way, from the first period on in which none was given.</summary>
public sealed record SetFormatCommand(string RegisterName, string FormatPattern) : RegisterCommand(RegisterName)
{
    internal override CommandKind Kind => CommandKind.SetFormat;

    // Whether it tells the periods apart depends on the register.
    public override string? Validate() =>
        ResourceNameRules.Validate(RegisterName)
        ?? NumberFormat.Validate(FormatPattern, new PeriodRule(PeriodKind.None));

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteString(FormatPattern);
    }
}

/// <summary>Gives the next numbers to documents of one date, all or none. With a key the same request is executed once
/// (INVARIANTS 14).</summary>
public sealed record IssueNumbersCommand(
    string RegisterName,
    DateOnly DocumentDate,
    int Count = 1,
    string? IdempotencyKey = null
) : RegisterCommand(RegisterName)
{
    internal override CommandKind Kind => CommandKind.IssueNumbers;

    public override string? Validate() =>
        ResourceNameRules.Validate(RegisterName)
        ?? PeriodRule.ValidateDate(DocumentDate)
        ?? (
            Count is >= 1 and <= MaxNumbersPerCommand
                ? null
                : $"A count must be 1 to {MaxNumbersPerCommand} where each number has a text."
        )
        ?? (IdempotencyKey is null ? null : IdempotencyKeyRules.Validate(IdempotencyKey));

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteVarUInt64((ulong)DocumentDate.DayNumber);
        writer.WriteVarUInt64((ulong)Count);
        writer.WriteString(IdempotencyKey ?? "");
    }
}

/// <summary>Marks a number that never became a document.</summary>
/// <param name="FormattedNumberOrId">As it is printed, or its id where only one period has given it.</param>
public sealed record VoidNumberCommand(string RegisterName, string FormattedNumberOrId, string Reason)
    : RegisterCommand(RegisterName)
{
    internal override CommandKind Kind => CommandKind.VoidNumber;

    public override string? Validate() =>
        ResourceNameRules.Validate(RegisterName)
        ?? (
            FormattedNumberOrId is { Length: > 0 and <= 2 * NumberFormat.MaxPatternLength }
                ? null
                : "Say which number it is, such as INV-2026-00017."
        )
        ?? ValidateVoidReason(Reason);

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteString(FormattedNumberOrId);
        writer.WriteString(Reason);
    }
}

/// <summary>Ends a period: no number is given in it any more. Or opens it again.</summary>
public sealed record ClosePeriodCommand(string RegisterName, string PeriodName, bool IsClosed = true)
    : RegisterCommand(RegisterName)
{
    internal override CommandKind Kind => CommandKind.ClosePeriod;

    public override string? Validate() =>
        ResourceNameRules.Validate(RegisterName)
        ?? (
            PeriodName is { Length: > 0 and <= NumberFormat.MaxPatternLength }
                ? null
                : "Say which period, such as 2026."
        );

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteString(PeriodName);
        writer.WriteBool(IsClosed);
    }
}

/// <summary>
/// Removes numbers that were archived: those given up to the position at which the register was read.
/// </summary>
/// <param name="PeriodName">Of one period only; empty for all.</param>
public sealed record ArchiveNumbersCommand(string RegisterName, string PeriodName, ulong ArchivedUpToLogPosition)
    : RegisterCommand(RegisterName)
{
    internal override CommandKind Kind => CommandKind.ArchiveNumbers;

    public override string? Validate() =>
        ResourceNameRules.Validate(RegisterName)
        ?? (PeriodName is { Length: <= NumberFormat.MaxPatternLength } ? null : "Say which period, such as 2026.");

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteString(PeriodName);
        writer.WriteVarUInt64(ArchivedUpToLogPosition);
    }
}

/// <summary>The fields of an <see cref="IssueNumbersCommand"/>, read in place.</summary>
internal ref struct IssueNumbersCommandFields
{
    public ReadOnlySpan<byte> RegisterName { get; private set; }

    public DateOnly DocumentDate { get; private set; }

    public int Count { get; private set; }

    public ReadOnlySpan<byte> IdempotencyKey { get; private set; }

    public static IssueNumbersCommandFields Read(scoped ref ByteReader reader)
    {
        var request = new IssueNumbersCommandFields
        {
            RegisterName = reader.ReadLengthPrefixedBytes(),
            DocumentDate = NumberFormatRow.ReadDate(ref reader),
            Count = reader.ReadBoundedVarInt32(RegisterCommand.MaxNumbersPerCommand),
            IdempotencyKey = reader.ReadLengthPrefixedBytes(),
        };
        if (
            !ResourceNameRules.IsValid(request.RegisterName)
            || PeriodRule.ValidateDate(request.DocumentDate) is not null
            || request.Count == 0
            || !(request.IdempotencyKey.IsEmpty || IdempotencyKeyRules.IsValid(request.IdempotencyKey))
        )
        {
            reader.MarkFailed();
        }

        return request;
    }

    public readonly IssueNumbersCommand ToCommand() =>
        new(
            Encoding.ASCII.GetString(RegisterName),
            DocumentDate,
            Count,
            IdempotencyKey.IsEmpty ? null : Encoding.ASCII.GetString(IdempotencyKey)
        );
}
