using Ordo.Cli.Commands;
using Ordo.Client;
using Ordo.Server.Json;
using Ordo.StateMachine;

namespace Ordo.Cli.Registers;

/// <summary>
/// A mismatch between a register and the user's documents, such as an issued number that no invoice uses.
/// </summary>
internal sealed record RegisterDiscrepancy(string Number, string Date, string IdempotencyKey, string Description);

/// <summary>Compares the numbers in a register with the numbers on the user's documents, such as invoices.</summary>
/// <remarks>Add all documents, then compare all entries in order, and then classify the unmatched numbers.</remarks>
internal sealed class RegisterReconciliation
{
    public const int MaxListedDifferences = 100_000;

    private readonly RegisterInfo _register;
    private readonly string? _periodFilter;
    private readonly PeriodRule _rule;
    private readonly FormatSchedule _schedule;
    private readonly List<NumberFormat> _formats;
    private readonly Dictionary<(string Name, string Series), RegisterPeriodInfo> _periods;
    private readonly DocumentNumberSet _unmatched = new();
    private readonly Dictionary<string, HashSet<DateOnly>> _documentDatesByPeriod = [];
    private readonly Dictionary<(string Period, string Series), List<(long First, long Last)>> _skippedRanges = [];
    private readonly List<RegisterDiscrepancy> _differences = [];

    /// <param name="periodFilter">The only period to compare, or null for all.</param>
    public RegisterReconciliation(RegisterInfo register, string? periodFilter)
    {
        _register = register;
        _periodFilter = periodFilter;
        var periodName = register.Period == NumberPeriod.Never ? null : ApiJson.GetName(register.Period);
        _rule = PeriodRule.Parse(periodName, register.YearStart.ToString());
        _schedule = new FormatSchedule(_rule, register.Formats.Select(entry => (entry.FromPeriod ?? "", entry.Format)));
        _formats = [.. register.Formats.Select(entry => NumberFormat.Parse(entry.Format, _rule))];
        _periods = register.Periods.ToDictionary(period => (period.Name, period.Series ?? ""));
    }

    /// <summary>The first differences, up to <see cref="MaxListedDifferences"/>.</summary>
    public IReadOnlyList<RegisterDiscrepancy> Differences => _differences;

    public long DifferenceCount { get; private set; }

    /// <summary>How many numbers were compared. Skipped ones do not count, because they need no document.</summary>
    public long EntryCount { get; private set; }

    public long VoidedCount { get; private set; }

    /// <summary>How many document numbers cannot be compared, because their entries were trimmed.</summary>
    public long TrimmedCount { get; private set; }

    /// <summary>
    /// How many document numbers come before the start of the register. An example is invoice 17 if the register
    /// started at 100.
    /// </summary>
    public long OlderThanRegisterCount { get; private set; }

    public void AddDocument(string text)
    {
        if (_schedule.ParseNumber(text) is not { } number)
        {
            ClassifyUnmatched(text, _formats.Select(format => format.ParseNumber(text)).FirstOrDefault(IsParsed));
            return;
        }

        var period = GetPeriodName(number.Date);
        if (IsSelected(period))
        {
            if (!_documentDatesByPeriod.TryGetValue(period, out var dates))
            {
                dates = _documentDatesByPeriod[period] = [];
            }

            dates.Add(number.Date);
            _unmatched.Add(number);
        }

        static bool IsParsed(ParsedNumber? result) => result is not null;
    }

    public void Compare(RegisterEntry entry)
    {
        if (entry.Kind == NumberKind.Skipped)
        {
            var counter = (entry.Period, entry.Series ?? "");
            _skippedRanges.TryAdd(counter, []);
            _skippedRanges[counter].Add((entry.Id, entry.LastId ?? entry.Id));
            return;
        }

        var isVoid = entry.Kind == NumberKind.Void;
        EntryCount++;
        VoidedCount += isVoid ? 1 : 0;
        var (text, occurrences) = RemoveDocuments(entry);
        var description = (isVoid, occurrences) switch
        {
            (true, 0) or (false, 1) => null,
            (true, _) => $"in use, but void: {entry.VoidReason}",
            (false, 0) => "issued, but not in use",
            _ => $"in use {occurrences} times",
        };
        if (description is not null)
        {
            AddDifference(new(text, JsonOutput.FormatDate(entry.Date) ?? "", entry.IdempotencyKey ?? "", description));
        }
    }

    public void ClassifyUnmatchedNumbers()
    {
        foreach (var number in _unmatched.Numbers)
        {
            if (!IsSkipped(number))
            {
                ClassifyUnmatched(Format(number), number);
            }
            else if (_unmatched.Remove(number) is > 1 and var occurrences)
            {
                AddDifference(new RegisterDiscrepancy(Format(number), "", "", $"in use {occurrences} times"));
            }
        }
    }

    private bool IsSkipped(ParsedNumber number)
    {
        if (!_skippedRanges.TryGetValue((GetPeriodName(number.Date), number.Series), out var ranges))
        {
            return false;
        }

        // No range ends at the largest ID, so the search returns the complement of the first later range's index.
        var later = ~ranges.BinarySearch((number.Id, long.MaxValue));
        return later > 0 && number.Id <= ranges[later - 1].Last;
    }

    /// <summary>Returns the text on the documents that have an entry's number, and how many there are.</summary>
    private (string Text, long Count) RemoveDocuments(RegisterEntry entry)
    {
        if (_schedule.ParseNumber(entry.Number) is not { } number)
        {
            return (entry.Number, 0);
        }

        var count = _unmatched.Remove(number);
        if (count == 0 && entry.Date is null && _documentDatesByPeriod.TryGetValue(entry.Period, out var dates))
        {
            // A month or day in the text of an undated entry is only a guess.
            foreach (var date in dates)
            {
                var candidate = number with { Date = date };
                count = _unmatched.Remove(candidate);
                if (count > 0)
                {
                    return (Format(candidate), count);
                }
            }
        }

        return (entry.Number, count);
    }

    /// <summary>A number without an entry was trimmed, is older than the register, or was never issued.</summary>
    private void ClassifyUnmatched(string text, ParsedNumber? number)
    {
        if (number is var (date, series, id))
        {
            var period = GetPeriodName(date);
            if (!IsSelected(period))
            {
                return;
            }

            // A series that has no numbers yet starts at the start ID of its period.
            var known = _periods.GetValueOrDefault((period, series)) ?? _periods.GetValueOrDefault((period, ""));
            var isBeforeFirstPeriod =
                _register is { OmittedPeriodCount: 0, Periods: [var first, ..] }
                && string.CompareOrdinal(period, first.Name) < 0;
            if (isBeforeFirstPeriod || id < known?.Start)
            {
                OlderThanRegisterCount++;
                return;
            }

            if (known is { Trimmed: true } && id <= known.LastId)
            {
                TrimmedCount++;
                return;
            }
        }

        AddDifference(new RegisterDiscrepancy(text, "", "", "in use, but not in the register"));
    }

    private void AddDifference(RegisterDiscrepancy difference)
    {
        if (++DifferenceCount <= MaxListedDifferences)
        {
            _differences.Add(difference);
        }
    }

    private bool IsSelected(string period) => _periodFilter is null || period == _periodFilter;

    private string GetPeriodName(DateOnly date) => _rule.GetPeriodName(_rule.GetPeriodStartDate(date));

    private string Format(ParsedNumber number) =>
        _schedule
            .GetFormat(_rule.GetPeriodStartDate(number.Date))
            .CreateTemplateForDate(number.Date, number.Series)
            .Format(number.Id);
}
