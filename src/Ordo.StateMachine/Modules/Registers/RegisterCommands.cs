using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A command on the register of a sequence.</summary>
public abstract record RegisterCommand(string Name) : Command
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

    internal override void WriteFields(ByteWriter writer) => writer.WriteString(Name);

    private protected static string? ValidateVoidReason(string? reason) =>
        reason is { Length: > 0 and <= MaxVoidReasonLength }
        && !string.IsNullOrWhiteSpace(reason)
        && !reason.Any(char.IsControl)
            ? null
            : $"A reason must be 1 to {MaxVoidReasonLength} characters on one line.";
}

/// <summary>Creates a sequence with a register; the same again changes nothing.</summary>
/// <param name="Start">The first number of each period.</param>
/// <param name="PeriodStartIds">Periods by name that begin with another number, as counters do that come from elsewhere in the
/// middle of a year.</param>
public sealed record CreateRegisterCommand(
    string Name,
    string Format,
    PeriodRule Rule,
    bool IsChronological = false,
    long Start = 1,
    long? KeyRetentionMs = null,
    IReadOnlyDictionary<string, long>? PeriodStartIds = null
) : RegisterCommand(Name)
{
    private const int MaxPeriodStartIds = 1000;

    internal override CommandKind Kind => CommandKind.CreateRegister;

    public override string? Validate() =>
        SequenceName.Validate(Name)
        ?? Rule.Validate()
        ?? NumberFormat.Validate(Format, Rule)
        ?? SequenceRules.ValidateStart(Start)
        ?? (KeyRetentionMs is { } retention ? IdempotencyKeyRules.ValidateRetention(retention) : null)
        ?? (
            PeriodStartIds is null ? null
            : PeriodStartIds.Count > MaxPeriodStartIds
                ? $"At most {MaxPeriodStartIds} periods can have a start of their own."
            : PeriodStartIds.Select(ValidatePeriodStartId).FirstOrDefault(static error => error is not null)
        );

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteString(Format);
        writer.WriteByte((byte)Rule.Kind);
        writer.WriteVarUInt64((ulong)Rule.YearStartMonthDay);
        writer.WriteBool(IsChronological);
        writer.WriteVarUInt64((ulong)Start);
        writer.WriteVarUInt64((ulong)(KeyRetentionMs ?? 0));
        writer.WriteVarUInt64((ulong)(PeriodStartIds?.Count ?? 0));
        foreach (
            var (period, start) in (PeriodStartIds ?? new Dictionary<string, long>()).OrderBy(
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
            new PeriodRule((PeriodKind)reader.ReadByte(), reader.ReadBoundedInt32(int.MaxValue)),
            reader.ReadBool(),
            (long)reader.ReadVarUInt64(),
            reader.ReadVarUInt64() is > 0 and var retention ? (long)retention : null
        );
        var startIds = new Dictionary<string, long>(StringComparer.Ordinal);
        for (
            var remaining = reader.ReadBoundedInt32(MaxPeriodStartIds);
            remaining > 0 && !reader.HasFailed;
            remaining--
        )
        {
            if (!startIds.TryAdd(reader.ReadString(), (long)reader.ReadVarUInt64()))
            {
                reader.MarkFailed();
            }
        }

        return startIds.Count == 0 ? command : command with { PeriodStartIds = startIds };
    }

    private string? ValidatePeriodStartId(KeyValuePair<string, long> start) =>
        Rule.TryParsePeriodName(start.Key, out _)
            ? SequenceRules.ValidateStart(start.Value)
            : $"'{start.Key}' is no period of these numbers; such as {Rule.GetPeriodName(Rule.GetPeriodStart(new DateOnly(2026, 12, 31)))}.";
}

/// <summary>Has numbers printed in another way, from the first period on in which none was given.</summary>
public sealed record SetFormatCommand(string Name, string Format) : RegisterCommand(Name)
{
    internal override CommandKind Kind => CommandKind.SetFormat;

    // Whether it tells the periods apart depends on the register.
    public override string? Validate() =>
        SequenceName.Validate(Name) ?? NumberFormat.Validate(Format, new PeriodRule(PeriodKind.None));

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteString(Format);
    }
}

/// <summary>Gives the next numbers to documents of one date, all or none. With a key the same request is executed once
/// (PROMISES 14).</summary>
public sealed record IssueNumbersCommand(string Name, DateOnly Date, int Count = 1, string? IdempotencyKey = null)
    : RegisterCommand(Name)
{
    internal override CommandKind Kind => CommandKind.IssueNumbers;

    public override string? Validate() =>
        SequenceName.Validate(Name)
        ?? PeriodRule.ValidateDate(Date)
        ?? (
            Count is >= 1 and <= MaxNumbersPerCommand
                ? null
                : $"A count must be 1 to {MaxNumbersPerCommand} where each number has a text."
        )
        ?? (IdempotencyKey is null ? null : IdempotencyKeyRules.Validate(IdempotencyKey));

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteVarUInt64((ulong)Date.DayNumber);
        writer.WriteVarUInt64((ulong)Count);
        writer.WriteString(IdempotencyKey ?? "");
    }
}

/// <summary>Marks a number that never became a document.</summary>
/// <param name="Number">As it is printed, or its id where only one period has given it.</param>
public sealed record VoidNumberCommand(string Name, string Number, string Reason) : RegisterCommand(Name)
{
    internal override CommandKind Kind => CommandKind.VoidNumber;

    public override string? Validate() =>
        SequenceName.Validate(Name)
        ?? (
            Number is { Length: > 0 and <= 2 * NumberFormat.MaxLength }
                ? null
                : "Say which number it is, such as INV-2026-00017."
        )
        ?? ValidateVoidReason(Reason);

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteString(Number);
        writer.WriteString(Reason);
    }
}

/// <summary>Ends a period: no number is given in it any more. Or opens it again.</summary>
public sealed record ClosePeriodCommand(string Name, string Period, bool IsClosed = true) : RegisterCommand(Name)
{
    internal override CommandKind Kind => CommandKind.ClosePeriod;

    public override string? Validate() =>
        SequenceName.Validate(Name)
        ?? (Period is { Length: > 0 and <= NumberFormat.MaxLength } ? null : "Say which period, such as 2026.");

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteString(Period);
        writer.WriteBool(IsClosed);
    }
}

/// <summary>
/// Removes numbers that were archived: those given up to the position at which the register was read.
/// </summary>
/// <param name="Period">Of one period only; empty for all.</param>
public sealed record ArchiveNumbersCommand(string Name, string Period, ulong Position) : RegisterCommand(Name)
{
    internal override CommandKind Kind => CommandKind.ArchiveNumbers;

    public override string? Validate() =>
        SequenceName.Validate(Name)
        ?? (Period is { Length: <= NumberFormat.MaxLength } ? null : "Say which period, such as 2026.");

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.WriteString(Period);
        writer.WriteVarUInt64(Position);
    }
}

/// <summary>The fields of an <see cref="IssueNumbersCommand"/>, read in place.</summary>
internal ref struct IssueNumbersCommandFields
{
    public ReadOnlySpan<byte> Name { get; private set; }

    public DateOnly Date { get; private set; }

    public int Count { get; private set; }

    public ReadOnlySpan<byte> IdempotencyKey { get; private set; }

    public static IssueNumbersCommandFields Read(scoped ref ByteReader reader)
    {
        var request = new IssueNumbersCommandFields
        {
            Name = reader.ReadLengthPrefixedBytes(),
            Date = NumberFormatRow.ReadDate(ref reader),
            Count = reader.ReadBoundedInt32(RegisterCommand.MaxNumbersPerCommand),
            IdempotencyKey = reader.ReadLengthPrefixedBytes(),
        };
        if (
            !SequenceName.IsValid(request.Name)
            || PeriodRule.ValidateDate(request.Date) is not null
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
            Encoding.ASCII.GetString(Name),
            Date,
            Count,
            IdempotencyKey.IsEmpty ? null : Encoding.ASCII.GetString(IdempotencyKey)
        );
}
