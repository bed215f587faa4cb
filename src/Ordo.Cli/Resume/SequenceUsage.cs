using System.Diagnostics;
using Ordo.Cli.Registers;
using Ordo.Client;
using Ordo.StateMachine;

namespace Ordo.Cli.Resume;

/// <summary>Compares the file with the cluster for one period and series, or for a sequence without a format.</summary>
/// <param name="Last">The last number that the cluster knows, or null if it knows none.</param>
/// <param name="Highest">The highest number in the file.</param>
/// <param name="Ahead">By how many IDs the file is ahead of the cluster. It is negative if the file is behind.</param>
internal sealed record CounterComparison(string Sequence, string? Last, string Highest, decimal Ahead);

/// <summary>Collects the rows of one sequence, and keeps only the highest number of each period and series.</summary>
internal sealed class SequenceUsage
{
    private readonly SequenceInfo _sequence;
    private readonly PeriodRule _rule;
    private readonly FormatSchedule? _formats;
    private readonly Dictionary<Counter, RegisterPeriodInfo> _periods = [];
    private readonly Dictionary<Counter, (long Id, string Number)> _highest = [];

    public SequenceUsage(SequenceInfo sequence)
    {
        _sequence = sequence;
        if (sequence.Register is not { } register)
        {
            return;
        }

        _rule = register.GetPeriodRule();
        _formats = new FormatSchedule(
            _rule,
            register.Formats.Select(format => (format.FromPeriod ?? "", format.Format))
        );
        foreach (var period in register.Periods)
        {
            if (!_rule.TryParsePeriodName(period.Name, out var start))
            {
                throw new UnreachableException($"'{sequence.Name}' has the invalid period '{period.Name}'.");
            }

            _periods.Add(new Counter(start, period.Series ?? ""), period);
        }
    }

    public static bool HasIssuedNumbers(SequenceInfo sequence) =>
        sequence.Format is null ? sequence.LastId >= sequence.Start : sequence.LastNumber is not null;

    /// <summary>Adds a number. Returns the problem and its remedy if the number cannot be parsed.</summary>
    public string? Add(string number) => _formats is null ? AddId(number) : AddFormatted(number, _formats);

    public List<CounterComparison> Compare() =>
        [
            .. _highest.Select(entry => new CounterComparison(
                _sequence.Name,
                GetLastNumber(entry.Key),
                entry.Value.Number,
                (decimal)entry.Value.Id - GetLastId(entry.Key)
            )),
        ];

    /// <summary>Returns the last number of each untrimmed period and series that has numbers but no row.</summary>
    public IEnumerable<string> FindUncoveredNumbers() =>
        _periods
            .Keys.Except(_highest.Keys)
            .Where(counter => !_periods[counter].Trimmed)
            .Select(GetLastNumber)
            .OfType<string>();

    private string? AddId(string number)
    {
        if (SequenceRules.ParseId(number) is not { } id)
        {
            return "is not an ID, and the sequence has no format. Correct the row. If the sequence should have a "
                + $"format, run 'ordo seq delete {_sequence.Name} --purge', and create it again with --format.";
        }

        KeepHighest(default, id, number);
        return null;
    }

    private string? AddFormatted(string number, FormatSchedule formats)
    {
        if (formats.ParseNumber(number) is not var (date, series, id))
        {
            return $"does not match the format of its period (the newest is {_sequence.Format}). Correct the row. If "
                + $"the format changed after the backup, run 'ordo seq update {_sequence.Name} --format FORMAT "
                + "--from-period PERIOD' instead.";
        }

        KeepHighest(new Counter(_rule.GetPeriodStartDate(date), series), id, number);
        return null;
    }

    private void KeepHighest(Counter counter, long id, string number)
    {
        if (!_highest.TryGetValue(counter, out var highest) || id > highest.Id)
        {
            _highest[counter] = (id, number);
        }
    }

    private long GetLastId(Counter counter)
    {
        if (_formats is null)
        {
            return _sequence.LastId;
        }

        // The period without a series holds the start for all series.
        var start = _periods.GetValueOrDefault(counter with { Series = "" })?.Start ?? _sequence.Start;
        return _periods.GetValueOrDefault(counter)?.LastId ?? start - 1;
    }

    private string? GetLastNumber(Counter counter) =>
        _formats is null && HasIssuedNumbers(_sequence)
            ? $"{_sequence.LastId}"
            : _periods.GetValueOrDefault(counter)?.LastNumber;

    private readonly record struct Counter(DateOnly PeriodStart, string Series);
}
