using Ordo.Protocol.V1;
using Ordo.Server.Json;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Compares the numbers in a register with the numbers on the user's documents, such as invoices.</summary>
/// <remarks>
/// The CLI and the member both use this class. Add all documents, then compare all entries of
/// <see cref="CreateEntriesRequest"/> in order, and then finish.
/// </remarks>
internal sealed class RegisterReconciliation
{
    private readonly RegisterDetails _register;
    private readonly CheckNumbersRequest _request;
    private readonly PeriodRule _rule;
    private readonly FormatSchedule _schedule;
    private readonly List<NumberFormat> _formats;
    private readonly NumberShape _shape;
    private readonly Dictionary<(string Name, string Series), RegisterPeriod> _periods;
    private readonly HashSet<string> _series;
    private readonly DocumentNumberSet _unmatched;
    private readonly HashSet<string> _invalidNumbers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HashSet<DateOnly>> _documentDatesByPeriod = [];
    private readonly Dictionary<(string Period, string Series), List<(long First, long Last)>> _skippedRanges = [];
    private readonly Dictionary<DateOnly, string> _periodNamesByDate = [];
    private readonly DifferenceList _differences = new();
    private readonly CheckNumbersResponse _result = new();
    private long _respelledCount;
    private bool _hasMatch;
    private NumberFileLayout? _inferredLayout;

    /// <param name="request">What to compare. Its file is ignored.</param>
    /// <param name="maxBlocks">The limit of the <see cref="DocumentNumberSet"/>.</param>
    public RegisterReconciliation(RegisterDetails register, CheckNumbersRequest request, int maxBlocks = 1_000_000)
    {
        _register = register;
        _request = request;
        var periodName = register.Period == NumberPeriod.Never ? null : ApiJson.GetName(register.Period);
        _rule = PeriodRule.Parse(periodName, register.YearStart);
        _schedule = new FormatSchedule(_rule, register.Formats.Select(entry => (entry.FromPeriod, entry.Format)));
        _formats = [.. register.Formats.Select(entry => NumberFormat.Parse(entry.Format, _rule))];
        _shape = new NumberShape([.. register.Formats.Select(entry => entry.Format)]);
        _periods = register.Periods.ToDictionary(period => (period.Name, period.Series));
        _series = register.Periods.Select(period => period.Series).ToHashSet(StringComparer.OrdinalIgnoreCase);
        _unmatched = new DocumentNumberSet(request.Distinct, maxBlocks);
    }

    public static ListEntriesRequest CreateEntriesRequest(CheckNumbersRequest request) =>
        new ListEntriesRequest
        {
            Name = request.Name,
            Period = request.Period,
            Series = request.Series,
        }.WithoutEmptyFields();

    /// <summary>Adds the documents of a file. Returns each row after adding it, to show progress or to stop.</summary>
    /// <exception cref="NumberFileException">The file cannot be read with certainty, or is too large.</exception>
    public IEnumerable<NumberRow> AddFile(Stream file)
    {
        var column = _request.Column.Length > 0 ? _request.Column : null;
        var reader = new NumberFileReader(NumberFileOptions.ForOneSequence(_request.Name, _shape, column));
        foreach (var row in reader.Read(file))
        {
            AddDocument(row.Number!);
            yield return row;
        }

        _inferredLayout = reader.InferredLayout;
        _result.Notes.AddRange(reader.Notes);
        if (_respelledCount > 0)
        {
            _result.Notes.Add($"Numbers that differ from the register in letter case or spaces: {_respelledCount:N0}.");
        }

        if (_unmatched.MostNumbersRepeat)
        {
            _result.Notes.Add($"The file repeats most of its numbers. {DocumentNumberSet.DistinctAdvice}");
        }
    }

    public void AddDocument(string text)
    {
        if (ParseInAnyCase(text) is not { } number)
        {
            AddInvalidDocument(text);
            return;
        }

        var period = GetPeriodName(number.Date);
        if (IsSelected(period, number.Series))
        {
            if (!_documentDatesByPeriod.TryGetValue(period, out var dates))
            {
                dates = _documentDatesByPeriod[period] = [];
            }

            dates.Add(number.Date);
            _unmatched.Add(number);
        }
    }

    public void Compare(RegisterEntry entry)
    {
        if (entry.Kind == EntryKind.Skipped)
        {
            var counter = (entry.Period, entry.Series);
            _skippedRanges.TryAdd(counter, []);
            _skippedRanges[counter].Add((entry.Id, entry.HasLastId ? entry.LastId : entry.Id));
            return;
        }

        var isVoid = entry.Kind == EntryKind.Void;
        _result.EntryCount++;
        _result.VoidedCount += isVoid ? 1 : 0;
        var (number, occurrences) = RemoveDocuments(entry);
        _hasMatch |= occurrences > 0;
        if (isVoid && occurrences > 0)
        {
            _differences.Add(DifferenceKind.VoidInUse, Format(number), $"in use, but void: {entry.VoidReason}", entry);
        }
        else if (!isVoid && occurrences == 0)
        {
            _differences.Add(DifferenceKind.Unused, entry.Number, "issued, but not in use", entry);
        }
        else if (occurrences > 1)
        {
            _differences.Add(DifferenceKind.Duplicate, Format(number), $"in use {occurrences} times", entry);
        }
    }

    /// <summary>Classifies the numbers that no entry has matched, and returns the result.</summary>
    /// <exception cref="NumberFileException">The result suggests that the wrong column was read.</exception>
    public CheckNumbersResponse Finish()
    {
        foreach (var number in _unmatched.Numbers)
        {
            if (!IsSkipped(number))
            {
                ClassifyUnmatched(Format(number), number);
            }
            else if (_unmatched.Remove(number) is > 1 and var occurrences)
            {
                _differences.Add(DifferenceKind.Duplicate, Format(number), $"in use {occurrences} times");
            }
        }

        _differences.CopyTo(_result);
        if (!_hasMatch && _result.UnusedCount > 0)
        {
            const string problem = "None of the compared entries of the register is among the numbers that were read.";
            if (_inferredLayout is { } layout)
            {
                throw NumberFileLayout.AskForColumn(problem, layout.Header, Enumerable.Range(0, layout.ColumnCount));
            }

            _result.Notes.Add($"{problem} Check that this is the right file.");
        }

        return _result;
    }

    /// <summary>No two numbers of a register differ only in case, so another spelling means the same number.</summary>
    private ParsedNumber? ParseInAnyCase(string text)
    {
        var exact = _schedule.ParseNumber(text);
        var number = exact
            ?? _shape.Respell(text).Select(other => _schedule.ParseNumber(other)).FirstOrDefault(IsParsed);
        if (number is { Series.Length: > 0 } parsed && _series.TryGetValue(parsed.Series, out var series))
        {
            number = parsed with { Series = series };
        }

        _respelledCount += number == exact ? 0 : 1;
        return number;
    }

    private void AddInvalidDocument(string text)
    {
        // The text is listed and remembered, so a long one must not take much memory.
        var shown = text.Length > ProtocolLimits.MaxNumberLength ? $"{text[..ProtocolLimits.MaxNumberLength]}…" : text;
        if (_invalidNumbers.Contains(shown))
        {
            return;
        }

        if (_request.Distinct && _invalidNumbers.Count < DifferenceList.MaxListedCount)
        {
            _invalidNumbers.Add(shown);
        }

        ClassifyUnmatched(shown, _formats.Select(format => format.ParseNumber(text)).FirstOrDefault(IsParsed));
    }

    private static bool IsParsed(ParsedNumber? result) => result is not null;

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

    /// <summary>Returns an entry's number as the documents have it, and how many of them there are.</summary>
    private (ParsedNumber Number, long Count) RemoveDocuments(RegisterEntry entry)
    {
        if ((_schedule.ParseNumber(entry.Number) ?? _schedule.ParseNumberWithoutDate(entry.Number)) is not { } number)
        {
            return default;
        }

        var count = _unmatched.Remove(number);
        if (count == 0 && !entry.HasDate && _documentDatesByPeriod.TryGetValue(entry.Period, out var dates))
        {
            // An undated entry matches any month or day of its period.
            foreach (var date in dates)
            {
                var candidate = number with { Date = date };
                count = _unmatched.Remove(candidate);
                if (count > 0)
                {
                    return (candidate, count);
                }
            }
        }

        return (number, count);
    }

    /// <summary>A number without an entry was trimmed, is older than the register, or was never issued.</summary>
    private void ClassifyUnmatched(string text, ParsedNumber? number)
    {
        if (number is var (date, series, id))
        {
            var period = GetPeriodName(date);
            if (!IsSelected(period, series))
            {
                return;
            }

            // The names of periods sort by date.
            if (_register.HasTrimmedThrough && string.CompareOrdinal(period, _register.TrimmedThrough) <= 0)
            {
                _result.TrimmedCount++;
                return;
            }

            // The cluster before a restore has trimmed such a period, so it may have issued numbers beyond the counter.
            var counter = _periods.GetValueOrDefault((period, series));
            var isPermanentlyClosed =
                _register.HasPermanentlyClosedThrough
                && string.CompareOrdinal(period, _register.PermanentlyClosedThrough) <= 0;
            if (isPermanentlyClosed && (counter is null || id > counter.LastId))
            {
                _result.TrimmedCount++;
                return;
            }

            // A series that has no numbers yet starts at the start ID of its period.
            var known = counter ?? _periods.GetValueOrDefault((period, ""));
            var isBeforeFirstPeriod =
                _register is { OmittedPeriodCount: 0, HasTrimmedThrough: false, Periods: [var first, ..] }
                && string.CompareOrdinal(period, first.Name) < 0;
            if (isBeforeFirstPeriod || id < known?.Start)
            {
                _result.OlderThanRegisterCount++;
                return;
            }

            if (known is { Trimmed: true } && id <= known.LastId)
            {
                _result.TrimmedCount++;
                return;
            }
        }

        _differences.Add(DifferenceKind.Foreign, text, "in use, but not in the register");
    }

    private bool IsSelected(string period, string series) =>
        (_request.Period.Length == 0 || period == _request.Period)
        && (_request.Series.Length == 0 || series == _request.Series);

    private string GetPeriodName(DateOnly date)
    {
        // This runs for every row, and the dates repeat.
        if (!_periodNamesByDate.TryGetValue(date, out var name))
        {
            name = _periodNamesByDate[date] = _rule.GetPeriodName(_rule.GetPeriodStartDate(date));
        }

        return name;
    }

    private string Format(ParsedNumber number) =>
        _schedule
            .GetFormat(_rule.GetPeriodStartDate(number.Date))
            .CreateTemplateForDate(number.Date, number.Series)
            .Format(number.Id);
}
