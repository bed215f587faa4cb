using System;
using System.Collections.Generic;
using System.Globalization;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The register of one sequence: its periods, how their numbers are printed, and which document got which.
/// </summary>
/// <param name="owner">The owner of the sequence. The register itself counts against that user.</param>
internal sealed class Register(ContentHash content, QuotaTable quotas, RegisterRow row, long start, ulong owner)
{
    private readonly ByteWriter _scratch = new();
    private readonly SortedList<DateOnly, Period> _periods = [];
    private readonly List<FormatRow> _formats = [];
    private readonly List<NumberFormat> _read = []; // The formats, read.

    public RegisterRow Row { get; } = row;

    /// <summary>The periods, the earliest first.</summary>
    public IList<Period> Periods => _periods.Values;

    /// <summary>The newest period in which a number was given, or the newest one; null without any.</summary>
    public Period? Newest =>
        _periods.Values.LastOrDefault(static period => period.Row.Last >= period.Row.Start)
        ?? _periods.Values.LastOrDefault();

    /// <summary>The formats, each from its period on.</summary>
    public IReadOnlyList<FormatRow> Formats => _formats;

    /// <summary>How many numbers it holds.</summary>
    public int Count => _periods.Values.Sum(static period => period.Numbers.Count);

    /// <summary>
    /// How many numbers were ever archived, modulo 2^64. A paged read compares it to detect an archive between pages.
    /// </summary>
    public long Archived =>
        _periods.Values.Aggregate(0L, static (sum, period) =>
            unchecked(sum + (period.Row.KeptFrom - period.Row.Start))
        );

    public Period? Find(DateOnly begin) => _periods.GetValueOrDefault(begin);

    public NumberFormat FormatOf(DateOnly begin)
    {
        var at = _formats.Count - 1;
        while (at > 0 && _formats[at].From > begin)
        {
            at--;
        }

        return _read[at];
    }

    public PrintedForm FormOf(DateOnly date)
    {
        var begin = Row.Rule.BeginOf(date);
        return Find(begin) is { } period ? period.FormOf(date, FormatOf(begin)) : FormatOf(begin).FormOf(date);
    }

    /// <summary>Begins a period, which counts from the start of the sequence unless another one is said.</summary>
    public Period Begin(DateOnly begin, Moment now, long? from = null) =>
        Add(
            new PeriodRow(Row.Name, begin, from ?? start, from ?? start, (from ?? start) - 1, default, ClosedMs: 0)
            {
                Owner = now.Owner,
            }
        );

    public Period Add(PeriodRow period)
    {
        var added = new Period(period);
        _periods.Add(period.Begin, added);
        content.Add(period);
        quotas.Charge(Resource.Registers, period.Owner, Footprint.Period(Row.Name.Length));
        return added;
    }

    /// <summary>The id given last in a period; one below its start when none was.</summary>
    public long LastOf(Period? period) => period?.Row.Last ?? start - 1;

    /// <summary>
    /// The first period behind all that have a number which is not void: a changed format counts from there.
    /// </summary>
    public DateOnly NextFree =>
        _periods.Values.LastOrDefault(static period => period.Row.Last >= period.Row.Start + period.Voids.Count)
            is { } last
            ? Row.Rule.After(last.Row.Begin)
            : default;

    /// <summary>
    /// Has numbers printed in another way from a period on; formats that would have come later are forgotten.
    /// </summary>
    public void SetFormat(FormatRow next)
    {
        while (_formats.Count > 0 && _formats[^1].From >= next.From)
        {
            content.Remove(_formats[^1]);
            quotas.Refund(Resource.Registers, _formats[^1].Owner, FootprintOf(_formats[^1]));
            _formats.RemoveAt(_formats.Count - 1);
            _read.RemoveAt(_read.Count - 1);
        }

        _formats.Add(next);
        _read.Add(NumberFormat.Of(next.Format, Row.Rule));
        content.Add(next);
        quotas.Charge(Resource.Registers, next.Owner, FootprintOf(next));
    }

    /// <summary>Whether numbers of another format could look like some that were given.</summary>
    public bool MayLookLike(string format)
    {
        var (next, free) = (NumberFormat.Of(format, Row.Rule), NextFree);
        return _formats.Zip(_read).Any(each => each.First.From < free && next.MayLookLike(each.Second));
    }

    /// <summary>Gives the next numbers of a period, which has as many, to documents of one date.</summary>
    public void Give(Period period, long count, DateOnly date, Moment now, long timeMs, ReadOnlySpan<byte> key)
    {
        NumberRow.Write(_scratch, now.Position, date, timeMs, now.Owner, key);
        for (var left = count; left > 0; left--)
        {
            Add(period, _scratch.Written);
        }

        content.Replace(
            ref period.Row,
            period.Row with
            {
                Last = period.Row.Last + count,
                LastDate = date > period.Row.LastDate ? date : period.Row.LastDate,
            }
        );
    }

    /// <summary>A period without numbers goes on above one, as if all up to there were archived.</summary>
    public void SkipTo(Period period, long id)
    {
        if (id > period.Row.Last)
        {
            content.Replace(ref period.Row, period.Row with { Last = id, KeptFrom = id + 1 });
        }
    }

    /// <summary>Adds a number behind all others of its period.</summary>
    public void Add(Period period, ReadOnlySpan<byte> record)
    {
        content.Add(ContentHash.Of(record, period.Seed));
        period.Numbers.Add(record);
        var number = NumberRow.Read(record);
        quotas.Charge(Resource.Registers, number.Owner, Footprint.Numbers(1, number.Key.Length));
    }

    public void Add(Period period, VoidRow mark)
    {
        period.Voids.Insert(~period.PlaceOfVoid(mark.Id), mark);
        content.Add(mark);
        quotas.Charge(Resource.Registers, mark.Owner, FootprintOf(mark));
    }

    /// <summary>
    /// A void number is nobody's predecessor: a date that was mistyped holds up none that comes later.
    /// </summary>
    public void SetLastDate(Period period)
    {
        var last = period.Row.Last;
        while (last >= period.Row.KeptFrom && period.PlaceOfVoid(last) >= 0)
        {
            last--;
        }

        if (period.TryFind(last, out var number))
        {
            content.Replace(ref period.Row, period.Row with { LastDate = number.Date });
        }
        else if (last < period.Row.Start)
        {
            content.Replace(ref period.Row, period.Row with { LastDate = default });
        }
    }

    public void SetClosed(Period period, long closedMs) =>
        content.Replace(ref period.Row, period.Row with { ClosedMs = closedMs });

    /// <summary>
    /// Removes the first numbers of a period, those given up to a position, and gives how many that were.
    /// </summary>
    public int Archive(Period period, ulong upTo)
    {
        var keptFrom = period.Row.KeptFrom;
        while (
            keptFrom <= period.Row.Last && NumberRow.Read(period.Numbers[period.Numbers.First].Span).Position <= upTo
        )
        {
            var record = period.Numbers[period.Numbers.First].Span;
            var number = NumberRow.Read(record);
            content.Remove(ContentHash.Of(record, period.Seed));
            quotas.Refund(Resource.Registers, number.Owner, Footprint.Numbers(1, number.Key.Length));
            period.Numbers.RemoveFirst();
            keptFrom++;
        }

        var numbers = (int)(keptFrom - period.Row.KeptFrom);
        if (numbers == 0)
        {
            return 0;
        }

        var voids = period.Voids.TakeWhile(mark => mark.Id < keptFrom).ToList();
        foreach (var mark in voids)
        {
            content.Remove(mark);
            quotas.Refund(Resource.Registers, mark.Owner, FootprintOf(mark));
        }

        period.Voids.RemoveRange(0, voids.Count);
        content.Replace(ref period.Row, period.Row with { KeptFrom = keptFrom });
        return numbers;
    }

    /// <summary>Takes a register without numbers out of the content.</summary>
    public void Drop()
    {
        foreach (var period in _periods.Values)
        {
            content.Remove(period.Row);
            quotas.Refund(Resource.Registers, period.Row.Owner, Footprint.Period(Row.Name.Length));
        }

        foreach (var format in _formats)
        {
            content.Remove(format);
            quotas.Refund(Resource.Registers, format.Owner, FootprintOf(format));
        }

        content.Remove(Row);
        quotas.Refund(Resource.Registers, owner, Footprint.Register(Row.Name.Length));
    }

    private static Usage FootprintOf(FormatRow format) => Footprint.Format(format.Name.Length, format.Format.Length);

    private static Usage FootprintOf(VoidRow mark) => Footprint.Void(mark.Name.Length, mark.Reason.Length);

    /// <summary>Reads a number as it is printed, and a date whose documents have such numbers.</summary>
    public bool TryRead(string text, out DateOnly date, out long id)
    {
        foreach (var format in _read)
        {
            if (format.TryRead(text, out date, out id) && FormatOf(Row.Rule.BeginOf(date)) == format)
            {
                return true;
            }
        }

        (date, id) = (default, 0);
        return false;
    }

    /// <summary>
    /// Finds what somebody calls a number: as it is printed, or its id alone where only one period has given it.
    /// </summary>
    public CommandStatus Find(string number, out Period? period, out long id)
    {
        period = null;
        if (
            TryRead(number, out var date, out id)
            && Find(Row.Rule.BeginOf(date)) is { } named
            && (!named.TryFind(id, out var row) || FormOf(row.Date).TextOf(id) == number)
        )
        {
            period = named;
        }
        else if (long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var sought))
        {
            var given = _periods
                .Values.Where(each => sought >= each.Row.Start && sought <= each.Row.Last)
                .Take(2)
                .ToList();
            if (given.Count > 1)
            {
                return CommandStatus.NumberAmbiguous;
            }

            (period, id) = (given.FirstOrDefault(), sought);
        }

        return period is null || id < period.Row.Start || id > period.Row.Last ? CommandStatus.NoNumber
            : id < period.Row.KeptFrom ? CommandStatus.NumberArchived
            : CommandStatus.Ok;
    }
}
