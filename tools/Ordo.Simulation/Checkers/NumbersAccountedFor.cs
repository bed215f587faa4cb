using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Each document gets the next number of the year of its date, no two numbers have the same text, and none is void and
/// given again. At the end every number ever given is in the register or in an archive, with what became of it.
/// </summary>
internal sealed class NumbersAccountedFor
{
    private readonly Dictionary<string, bool> _given = []; // By their texts; whether they are void.
    private readonly Dictionary<int, (long Last, DateOnly Date)> _years = [];
    private readonly HashSet<string> _closed = [];
    private readonly Dictionary<string, bool> _written = [];

    /// <summary>A command took effect.</summary>
    public void Executed(Execution execution)
    {
        var result = execution.Result;
        switch (execution.Envelope.Command)
        {
            case IssueCommand when result is { Status: CommandStatus.Ok, Repeated: true }:
                for (var id = result.First; id <= result.Last; id++)
                {
                    if (_given.GetValueOrDefault(result.Form!.TextOf(id)))
                    {
                        throw Broken($"{result.Form.TextOf(id)} is void and was given again");
                    }
                }

                break;
            case IssueCommand issue when result.Status == CommandStatus.Ok:
                Given(issue, result, execution.Position);
                break;
            case VoidNumberCommand when result.Status == CommandStatus.Ok:
                var number = result.Form!.TextOf(result.First);
                if (!_given.TryGetValue(number, out var isVoid) || isVoid)
                {
                    throw Broken($"{number} was voided, and {(isVoid ? "was void already" : "was never given")}");
                }

                _given[number] = true;
                break;
            case ClosePeriodCommand close when result.Status == CommandStatus.Ok:
                _ = close.IsClosed ? _closed.Add(close.Period) : _closed.Remove(close.Period);
                break;
        }
    }

    /// <summary>An archive was written, before its numbers are removed.</summary>
    public void Written(IReadOnlyList<NumberView> numbers)
    {
        foreach (var number in numbers)
        {
            _written[number.Text] = number.Reason is not null || _written.GetValueOrDefault(number.Text);
        }
    }

    /// <summary>Everything is over, and a member has this register.</summary>
    public void Finish(IReadOnlyList<NumberView> numbers)
    {
        var kept = numbers.ToDictionary(number => number.Text, number => number.Reason is not null);
        foreach (var (number, isVoid) in _given)
        {
            if (
                kept.TryGetValue(number, out var seen)
                    ? seen != isVoid
                    : !_written.TryGetValue(number, out seen) || seen != isVoid
            )
            {
                throw Broken(
                    $"{number}, {(isVoid ? "void" : "issued")}, is lost: the register {(kept.ContainsKey(number) ? "has it otherwise" : "does not have it, nor an archive")}"
                );
            }
        }

        if (kept.Keys.Except(_given.Keys).FirstOrDefault() is { } unknown)
        {
            throw Broken($"{unknown} is in the register and was never given");
        }
    }

    private void Given(IssueCommand issue, in CommandResult result, ulong position)
    {
        var date = result.Form!.Date;
        var (last, before) = _years.GetValueOrDefault(date.Year);
        if (
            date.Year != issue.Date.Year
            || date < issue.Date
            || date < before
            || result.First != last + 1
            || result.Last != last + issue.Count
            || _closed.Contains($"{date.Year}")
        )
        {
            throw Broken(
                $"{issue} got {result.First}..{result.Last} dated {date:O} at position {position}; {last} of {before:O} was the last number of that year before"
            );
        }

        _years[date.Year] = (result.Last, date);
        for (var id = result.First; id <= result.Last; id++)
        {
            if (!_given.TryAdd(result.Form.TextOf(id), false))
            {
                throw Broken($"{result.Form.TextOf(id)} was given twice");
            }
        }
    }

    private static Violation Broken(string what) => new(nameof(NumbersAccountedFor), what);
}
