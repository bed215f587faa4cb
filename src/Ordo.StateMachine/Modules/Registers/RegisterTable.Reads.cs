using System;
using System.Collections.Generic;
using System.Linq;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>What people ask registers.</summary>
public sealed partial class RegisterTable
{
    /// <summary>Describes the register of a sequence; null when it has none.</summary>
    public RegisterView? Describe(string name) =>
        _sequences.Find(name)?.Register is { } register
            ? new RegisterView(
                register.Row.Rule,
                register.Row.IsChronological,
                [
                    .. register.Formats.Select(format =>
                        (format.From == default ? "" : register.Row.Rule.NameOf(format.From), format.Format)
                    ),
                ],
                [.. register.Periods.Select(period => Describe(register, period))]
            )
            : null;

    /// <summary>Reads some of the numbers that a question is for, as they were at one position. Without a page, the
    /// status says why.</summary>
    /// <param name="from">
    /// Where the page before ended; the default for the first one, which decides about the position.
    /// </param>
    /// <param name="limit">The most numbers to look at: a page may be empty, and not the last one.</param>
    public (CommandStatus Status, RegisterPage? Page) Read(
        string name,
        RegisterQuery query,
        RegisterPlace from,
        ulong position,
        int limit
    )
    {
        if (_sequences.Find(name) is not { Register: { } register })
        {
            return (_sequences.Find(name) is null ? CommandStatus.NotFound : CommandStatus.NoRegister, null);
        }

        if (query.Period.Length > 0 && !register.Row.Rule.TryRead(query.Period, out _))
        {
            return (CommandStatus.NoPeriod, null);
        }

        var archived = register.Archived;
        if (query.Number.Length > 0)
        {
            var status = register.Find(query.Number, out var only, out var sought);
            return status == CommandStatus.Ok && only!.TryFind(sought, out var found)
                ? (
                    status,
                    new RegisterPage(
                        [ViewOf(register, only, sought, found, ulong.MaxValue)],
                        new RegisterPlace(DateOnly.MaxValue, long.MaxValue, position, archived)
                    )
                )
                : (status, null);
        }

        if (from.Position > 0 && from.Archived != archived)
        {
            return (CommandStatus.RegisterChanged, null); // Some of what was to come has gone.
        }

        var numbers = new List<NumberView>();
        var asOf = from.Position == 0 ? position : from.Position;
        foreach (
            var period in register.Periods.Where(period =>
                period.Row.Begin >= from.Period
                && (query.Period.Length == 0 || register.Row.Rule.NameOf(period.Row.Begin) == query.Period)
            )
        )
        {
            var id = Math.Max(
                Math.Max(period.Row.KeptFrom, query.FromId),
                period.Row.Begin == from.Period ? from.Id : 0
            );
            for (
                ;
                id <= Math.Min(period.Row.Last, query.ToId)
                    && period.TryFind(id, out var number)
                    && number.Position <= asOf;
                id++
            )
            {
                if (limit-- == 0)
                {
                    return (
                        CommandStatus.Ok,
                        new RegisterPage(numbers, new RegisterPlace(period.Row.Begin, id, asOf, archived))
                    );
                }

                if (query.IsFor(number.IsForgotten ? default : number.Date))
                {
                    numbers.Add(ViewOf(register, period, id, number, asOf));
                }
            }
        }

        return (
            CommandStatus.Ok,
            new RegisterPage(numbers, new RegisterPlace(DateOnly.MaxValue, long.MaxValue, asOf, archived))
        );
    }

    private static PeriodView Describe(Register register, Period period)
    {
        var row = period.Row;
        return new PeriodView(
            register.Row.Rule.NameOf(row.Begin),
            row.Start,
            row.Last,
            row.Last < row.Start
                ? null
                : (
                    period.TryFind(row.Last, out var last)
                        ? register.FormOf(last.Date)
                        : register.FormOf(row.LastDate == default ? row.Begin : row.LastDate)
                ).TextOf(row.Last),
            row.KeptFrom,
            period.Voids.Count,
            row.ClosedMs
        );
    }

    private static NumberView ViewOf(Register register, Period period, long id, in NumberRow number, ulong asOf)
    {
        var mark =
            period.PlaceOfVoid(id) is >= 0 and var place && period.Voids[place].Position <= asOf
                ? period.Voids[place]
                : default;
        return new NumberView(
            register.Row.Rule.NameOf(period.Row.Begin),
            id,
            register.FormOf(number.Date).TextOf(id),
            number.IsForgotten ? null : number.Date,
            number.TimeMs,
            Encoding.ASCII.GetString(number.Key),
            mark.TimeMs,
            mark.Reason
        );
    }
}

/// <summary>A register as people set it up, and where its periods stand.</summary>
/// <param name="Formats">The formats, each with the name of the period from which on it counts; the first one counts
/// from the beginning.</param>
/// <param name="Periods">The earliest first.</param>
public sealed record RegisterView(
    PeriodRule Rule,
    bool IsChronological,
    IReadOnlyList<(string From, string Format)> Formats,
    IReadOnlyList<PeriodView> Periods
);

/// <summary>One period.</summary>
/// <param name="LastText">The number given last, as it is printed; null when none was.</param>
/// <param name="KeptFrom">Numbers below this one are archived.</param>
/// <param name="Voids">How many of the others are void.</param>
/// <param name="ClosedMs">When it was closed, in unix milliseconds; 0 while it is open.</param>
public sealed record PeriodView(
    string Name,
    long Start,
    long Last,
    string? LastText,
    long KeptFrom,
    int Voids,
    long ClosedMs
);

/// <summary>One number, and what became of it.</summary>
/// <param name="Date">What its document is dated; null where a restored cluster has forgotten it.</param>
/// <param name="TimeMs">
/// When it was given, by the clock of a member, in unix milliseconds; 0 where that is forgotten.
/// </param>
/// <param name="Key">Empty when there was none.</param>
/// <param name="VoidedMs">When it was voided; 0 when it was not.</param>
/// <param name="Reason">Why; null when it was not voided.</param>
public sealed record NumberView(
    string Period,
    long Id,
    string Text,
    DateOnly? Date,
    long TimeMs,
    string Key,
    long VoidedMs,
    string? Reason
);

/// <summary>
/// Which numbers somebody wants to see: those of one period, of some ids, or whose documents are of some dates.
/// </summary>
/// <param name="Number">Only this one, as it is printed or by its id alone; empty for all.</param>
public sealed record RegisterQuery(
    string Period = "",
    long FromId = 0,
    long ToId = long.MaxValue,
    DateOnly? FromDate = null,
    DateOnly? ToDate = null,
    string Number = ""
)
{
    internal bool IsFor(DateOnly date) =>
        (FromDate is not { } from || date >= from) && (ToDate is not { } to || (date <= to && date != default));
}

/// <summary>Some numbers of a register, and where the next ones begin.</summary>
public sealed record RegisterPage(IReadOnlyList<NumberView> Numbers, RegisterPlace Next)
{
    public bool IsLast => Next.Period == DateOnly.MaxValue;
}

/// <summary>Where to go on in a register, read as it was at a position.</summary>
/// <param name="Archived">
/// How many numbers had been archived then: a register from which some are removed cannot be read on.
/// </param>
public readonly record struct RegisterPlace(DateOnly Period, long Id, ulong Position, long Archived);
