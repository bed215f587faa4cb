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
    public const int MaxCount = 1000;

    private const int MaxReason = 500;

    /// <summary>Reads one of these commands but for <see cref="IssueCommand"/>, which is read in place.</summary>
    internal static RegisterCommand Read(CommandKind kind, scoped ref ByteReader reader)
    {
        var name = reader.Text();
        RegisterCommand? command = kind switch
        {
            CommandKind.CreateRegister => CreateRegisterCommand.Read(name, ref reader),
            CommandKind.SetFormat => new SetFormatCommand(name, reader.Text()),
            CommandKind.VoidNumber => new VoidNumberCommand(name, reader.Text(), reader.Text()),
            CommandKind.ClosePeriod => new ClosePeriodCommand(name, reader.Text(), reader.Bool()),
            CommandKind.Archive => new ArchiveCommand(name, reader.Text(), reader.Var()),
            _ => null,
        };
        if (command is null || reader.Failed || command.Check() is not null)
        {
            reader.Fail();
        }

        return command ?? new SetFormatCommand(name, "");
    }

    internal override void WriteFields(ByteWriter writer) => writer.Text(Name);

    private protected static string? CheckReason(string? reason) =>
        reason is { Length: > 0 and <= MaxReason } && !string.IsNullOrWhiteSpace(reason) && !reason.Any(char.IsControl)
            ? null
            : $"A reason must be 1 to {MaxReason} characters on one line.";
}

/// <summary>Creates a sequence with a register; the same again changes nothing.</summary>
/// <param name="Start">The first number of each period.</param>
/// <param name="Starts">Periods by name that begin with another number, as counters do that come from elsewhere in the
/// middle of a year.</param>
public sealed record CreateRegisterCommand(
    string Name,
    string Format,
    PeriodRule Rule,
    bool IsChronological = false,
    long Start = 1,
    long? KeyRetentionMs = null,
    IReadOnlyDictionary<string, long>? Starts = null
) : RegisterCommand(Name)
{
    private const int MaxStarts = 1000;

    internal override CommandKind Kind => CommandKind.CreateRegister;

    public override string? Check() =>
        SequenceName.Check(Name)
        ?? Rule.Check()
        ?? NumberFormat.Check(Format, Rule)
        ?? SequenceRules.CheckStart(Start)
        ?? (KeyRetentionMs is { } retention ? RequestKey.CheckRetention(retention) : null)
        ?? (
            Starts is null ? null
            : Starts.Count > MaxStarts ? $"At most {MaxStarts} periods can have a start of their own."
            : Starts.Select(CheckStart).FirstOrDefault(static wrong => wrong is not null)
        );

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.Text(Format);
        writer.Byte((byte)Rule.Kind);
        writer.Var((ulong)Rule.YearBegins);
        writer.Bool(IsChronological);
        writer.Var((ulong)Start);
        writer.Var((ulong)(KeyRetentionMs ?? 0));
        writer.Var((ulong)(Starts?.Count ?? 0));
        foreach (
            var (period, start) in (Starts ?? new Dictionary<string, long>()).OrderBy(
                static each => each.Key,
                StringComparer.Ordinal
            )
        )
        {
            writer.Text(period);
            writer.Var((ulong)start);
        }
    }

    internal static CreateRegisterCommand Read(string name, scoped ref ByteReader reader)
    {
        var command = new CreateRegisterCommand(
            name,
            reader.Text(),
            new PeriodRule((PeriodKind)reader.Byte(), reader.Count(int.MaxValue)),
            reader.Bool(),
            (long)reader.Var(),
            reader.Var() is > 0 and var retention ? (long)retention : null
        );
        var starts = new Dictionary<string, long>(StringComparer.Ordinal);
        for (var left = reader.Count(MaxStarts); left > 0 && !reader.Failed; left--)
        {
            if (!starts.TryAdd(reader.Text(), (long)reader.Var()))
            {
                reader.Fail();
            }
        }

        return starts.Count == 0 ? command : command with { Starts = starts };
    }

    private string? CheckStart(KeyValuePair<string, long> start) =>
        Rule.TryRead(start.Key, out _)
            ? SequenceRules.CheckStart(start.Value)
            : $"'{start.Key}' is no period of these numbers; such as {Rule.NameOf(Rule.BeginOf(new DateOnly(2026, 12, 31)))}.";
}

/// <summary>Has numbers printed in another way, from the first period on in which none was given.</summary>
public sealed record SetFormatCommand(string Name, string Format) : RegisterCommand(Name)
{
    internal override CommandKind Kind => CommandKind.SetFormat;

    // Whether it tells the periods apart depends on the register.
    public override string? Check() =>
        SequenceName.Check(Name) ?? NumberFormat.Check(Format, new PeriodRule(PeriodKind.None));

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.Text(Format);
    }
}

/// <summary>Gives the next numbers to documents of one date, all or none. With a key the same request is executed once
/// (PROMISES 14).</summary>
public sealed record IssueCommand(string Name, DateOnly Date, int Count = 1, string? Key = null) : RegisterCommand(Name)
{
    internal override CommandKind Kind => CommandKind.Issue;

    public override string? Check() =>
        SequenceName.Check(Name)
        ?? PeriodRule.Check(Date)
        ?? (Count is >= 1 and <= MaxCount ? null : $"A count must be 1 to {MaxCount} where each number has a text.")
        ?? (Key is null ? null : RequestKey.Check(Key));

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.Var((ulong)Date.DayNumber);
        writer.Var((ulong)Count);
        writer.Text(Key ?? "");
    }
}

/// <summary>Marks a number that never became a document.</summary>
/// <param name="Number">As it is printed, or its id where only one period has given it.</param>
public sealed record VoidNumberCommand(string Name, string Number, string Reason) : RegisterCommand(Name)
{
    internal override CommandKind Kind => CommandKind.VoidNumber;

    public override string? Check() =>
        SequenceName.Check(Name)
        ?? (
            Number is { Length: > 0 and <= 2 * NumberFormat.MaxLength }
                ? null
                : "Say which number it is, such as INV-2026-00017."
        )
        ?? CheckReason(Reason);

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.Text(Number);
        writer.Text(Reason);
    }
}

/// <summary>Ends a period: no number is given in it any more. Or opens it again.</summary>
public sealed record ClosePeriodCommand(string Name, string Period, bool IsClosed = true) : RegisterCommand(Name)
{
    internal override CommandKind Kind => CommandKind.ClosePeriod;

    public override string? Check() =>
        SequenceName.Check(Name)
        ?? (Period is { Length: > 0 and <= NumberFormat.MaxLength } ? null : "Say which period, such as 2026.");

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.Text(Period);
        writer.Bool(IsClosed);
    }
}

/// <summary>
/// Removes numbers that were archived: those given up to the position at which the register was read.
/// </summary>
/// <param name="Period">Of one period only; empty for all.</param>
public sealed record ArchiveCommand(string Name, string Period, ulong Position) : RegisterCommand(Name)
{
    internal override CommandKind Kind => CommandKind.Archive;

    public override string? Check() =>
        SequenceName.Check(Name)
        ?? (Period is { Length: <= NumberFormat.MaxLength } ? null : "Say which period, such as 2026.");

    internal override void WriteFields(ByteWriter writer)
    {
        base.WriteFields(writer);
        writer.Text(Period);
        writer.Var(Position);
    }
}

/// <summary>The fields of an <see cref="IssueCommand"/>, read in place.</summary>
internal ref struct IssueRequest
{
    public ReadOnlySpan<byte> Name { get; private set; }

    public DateOnly Date { get; private set; }

    public int Count { get; private set; }

    public ReadOnlySpan<byte> Key { get; private set; }

    public static IssueRequest Read(scoped ref ByteReader reader)
    {
        var request = new IssueRequest
        {
            Name = reader.Blob(),
            Date = FormatRow.ReadDay(ref reader),
            Count = reader.Count(RegisterCommand.MaxCount),
            Key = reader.Blob(),
        };
        if (
            !SequenceName.IsValid(request.Name)
            || PeriodRule.Check(request.Date) is not null
            || request.Count == 0
            || !(request.Key.IsEmpty || RequestKey.IsValid(request.Key))
        )
        {
            reader.Fail();
        }

        return request;
    }

    public readonly IssueCommand ToCommand() =>
        new(Encoding.ASCII.GetString(Name), Date, Count, Key.IsEmpty ? null : Encoding.ASCII.GetString(Key));
}
