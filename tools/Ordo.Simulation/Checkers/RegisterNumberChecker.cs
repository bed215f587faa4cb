using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Each document gets the next number of the year of its date, no two numbers have the same text, and none is void and
/// given again. At the end every number ever given is in the register or in an archive, with what became of it.
/// </summary>
internal sealed class RegisterNumberChecker
{
    private readonly Dictionary<string, bool> _issued = []; // By their texts; whether they are void.
    private readonly Dictionary<int, (long Last, DateOnly Date)> _lastByYear = [];
    private readonly HashSet<string> _closedPeriods = [];
    private readonly Dictionary<string, bool> _archived = [];

    /// <summary>A command took effect.</summary>
    public void OnApplied(CommandExecution execution)
    {
        var result = execution.Result;
        switch (execution.Envelope.Command)
        {
            case IssueNumbersCommand when result is { Status: CommandStatus.Ok, IsReplayed: true }:
                for (var id = result.FirstValue; id <= result.LastValue; id++)
                {
                    if (_issued.GetValueOrDefault(result.Template!.Format(id)))
                    {
                        throw CreateViolation($"{result.Template.Format(id)} is void and was given again");
                    }
                }

                break;
            case IssueNumbersCommand issue when result.Status == CommandStatus.Ok:
                OnNumbersIssued(issue, result, execution.Position);
                break;
            case VoidNumberCommand when result.Status == CommandStatus.Ok:
                var number = result.Template!.Format(result.FirstValue);
                if (!_issued.TryGetValue(number, out var isVoid) || isVoid)
                {
                    throw CreateViolation(
                        $"{number} was voided, and {(isVoid ? "was void already" : "was never given")}"
                    );
                }

                _issued[number] = true;
                break;
            case ClosePeriodCommand close when result.Status == CommandStatus.Ok:
                _ = close.IsClosed ? _closedPeriods.Add(close.Period) : _closedPeriods.Remove(close.Period);
                break;
        }
    }

    /// <summary>An archive was written, before its numbers are removed.</summary>
    public void OnArchiveWritten(IReadOnlyList<NumberDescription> numbers)
    {
        foreach (var number in numbers)
        {
            _archived[number.Text] = number.VoidReason is not null || _archived.GetValueOrDefault(number.Text);
        }
    }

    /// <summary>Everything is over, and a member has this register.</summary>
    public void CheckFinalState(IReadOnlyList<NumberDescription> numbers)
    {
        var retained = numbers.ToDictionary(number => number.Text, number => number.VoidReason is not null);
        foreach (var (number, isVoid) in _issued)
        {
            if (
                retained.TryGetValue(number, out var isRecordedAsVoid)
                    ? isRecordedAsVoid != isVoid
                    : !_archived.TryGetValue(number, out isRecordedAsVoid) || isRecordedAsVoid != isVoid
            )
            {
                throw CreateViolation(
                    $"{number}, {(isVoid ? "void" : "issued")}, is lost: the register {(retained.ContainsKey(number) ? "has it otherwise" : "does not have it, nor an archive")}"
                );
            }
        }

        if (retained.Keys.Except(_issued.Keys).FirstOrDefault() is { } unknown)
        {
            throw CreateViolation($"{unknown} is in the register and was never given");
        }
    }

    private void OnNumbersIssued(IssueNumbersCommand issue, in CommandResult result, ulong position)
    {
        var date = result.Template!.Date;
        var (last, lastDate) = _lastByYear.GetValueOrDefault(date.Year);
        if (
            date.Year != issue.Date.Year
            || date < issue.Date
            || date < lastDate
            || result.FirstValue != last + 1
            || result.LastValue != last + issue.Count
            || _closedPeriods.Contains($"{date.Year}")
        )
        {
            throw CreateViolation(
                $"{issue} got {result.FirstValue}..{result.LastValue} dated {date:O} at position {position}; {last} of {lastDate:O} was the last number of that year before"
            );
        }

        _lastByYear[date.Year] = (result.LastValue, date);
        for (var id = result.FirstValue; id <= result.LastValue; id++)
        {
            if (!_issued.TryAdd(result.Template.Format(id), false))
            {
                throw CreateViolation($"{result.Template.Format(id)} was given twice");
            }
        }
    }

    private static InvariantViolationException CreateViolation(string description) =>
        new(nameof(RegisterNumberChecker), description);
}
