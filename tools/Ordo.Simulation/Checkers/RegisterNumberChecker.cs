using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that each document gets the next number of its year, that formatted numbers are unique, and that a voided
/// number is never returned again. At the end, every issued number must be in the register with the correct status,
/// unless its year was closed and trimmed.
/// </summary>
internal sealed class RegisterNumberChecker
{
    private readonly Dictionary<string, bool> _isVoidByIssuedNumber = []; // The key is the formatted number.
    private readonly List<(long Id, DateOnly Date, string Number)> _issuedNumbers = [];
    private readonly HashSet<string> _closedPeriods = [];
    private readonly HashSet<string> _trimmedNumbers = [];
    private readonly Dictionary<string, CommandExecution> _executionsByFirstNumber = [];

    public void OnCommandApplied(CommandExecution execution)
    {
        var result = execution.Result;
        switch (execution.Envelope.Command)
        {
            case IssueNumbersCommand when result is { Status: CommandStatus.Ok, IsReplayed: true }:
                for (var id = result.Ids.FirstId; id <= result.Ids.LastId; id++)
                {
                    if (_isVoidByIssuedNumber.GetValueOrDefault(result.Ids.Template!.Format(id)))
                    {
                        throw CreateViolation($"{result.Ids.Template!.Format(id)} is void and was issued again");
                    }
                }

                break;
            case IssueNumbersCommand issue when result.Status == CommandStatus.Ok:
                OnNumbersIssued(issue, result, execution.Position);
                _executionsByFirstNumber[result.Ids.Template!.Format(result.Ids.FirstId)] = execution;
                break;
            case VoidNumberCommand when result.Status == CommandStatus.Ok:
                var voided = result.GetPayload<VoidedNumber>();
                var number = voided.Template.Format(voided.Id);
                if (!_isVoidByIssuedNumber.TryGetValue(number, out var isVoid) || isVoid)
                {
                    throw CreateViolation(
                        $"{number} was voided, but {(isVoid ? "was void already" : "was never issued")}"
                    );
                }

                _isVoidByIssuedNumber[number] = true;
                break;
            case TrimRegisterCommand trim when result.Payload is TrimmedRegister { PeriodCount: > 0 }:
                OnTrimmed(trim.ThroughPeriodName);
                break;
            case ClosePeriodCommand close when result.Status == CommandStatus.Ok:
                _ = close.IsClosed ? _closedPeriods.Add(close.PeriodName) : _closedPeriods.Remove(close.PeriodName);
                break;
        }
    }

    /// <summary>Records the numbers in a backup, all of which the restored cluster must keep.</summary>
    public void OnRestore(IReadOnlyList<IssuedNumberDescription> numbers)
    {
        foreach (var number in numbers)
        {
            _isVoidByIssuedNumber.Add(number.FormattedNumber, number.VoidReason is not null);
        }
    }

    /// <summary>Checks that a client received the numbers of its key, and returns the command that issued them.</summary>
    public CommandExecution CheckResponse(string key, IssuedIds ids)
    {
        var number = ids.Template!.Format(ids.FirstId);
        return
            _executionsByFirstNumber.TryGetValue(number, out var execution)
            && execution.Envelope.Command is IssueNumbersCommand issue
            && issue.IdempotencyKey == key
            && execution.Result.Ids == ids
            ? execution
            : throw CreateViolation($"key {key} returned {ids}, but no command with that key had this result");
    }

    /// <summary>Checks that a listing of the whole register, which may be outdated, has no gaps.</summary>
    public static void CheckListing(IReadOnlyList<IssuedNumberDescription> numbers)
    {
        foreach (var (index, number) in numbers.GroupBy(number => number.PeriodName).SelectMany(year => year.Index()))
        {
            if (number.Id != index + 1)
            {
                throw CreateViolation($"{number.FormattedNumber} is listed as number {index + 1} of its year");
            }
        }
    }

    /// <summary>Checks a member's register at the end of the run.</summary>
    public void CheckFinalState(IReadOnlyList<IssuedNumberDescription> numbers)
    {
        var listed = numbers.ToDictionary(number => number.FormattedNumber, number => number.VoidReason is not null);
        foreach (var (number, isVoid) in _isVoidByIssuedNumber.Where(entry => !_trimmedNumbers.Contains(entry.Key)))
        {
            if (!listed.Remove(number, out var isListedAsVoid) || isListedAsVoid != isVoid)
            {
                throw CreateViolation($"the register does not list {number} as {(isVoid ? "void" : "issued")}");
            }
        }

        if (listed.Keys.FirstOrDefault() is { } unknown)
        {
            throw CreateViolation($"{unknown} is in the register, but was trimmed or never issued");
        }

        foreach (var number in numbers)
        {
            var command = _executionsByFirstNumber.GetValueOrDefault(number.FormattedNumber)?.Envelope.Command;
            if (command is IssueNumbersCommand issue && number.Reference != (issue.Reference ?? ""))
            {
                throw CreateViolation($"the register lists the reference '{number.Reference}' for {issue}");
            }
        }
    }

    /// <param name="year">The register's first year, which is the only one that clients trim.</param>
    private void OnTrimmed(string year)
    {
        if (!_closedPeriods.Contains(year))
        {
            throw CreateViolation($"{year} was trimmed while it was open");
        }

        _trimmedNumbers.UnionWith(
            _isVoidByIssuedNumber.Keys.Where(number => number.Contains($"{year}-", StringComparison.Ordinal))
        );
    }

    private void OnNumbersIssued(IssueNumbersCommand issue, in CommandResult result, ulong position)
    {
        var date = result.Ids.Template!.DocumentDate;
        var last = _issuedNumbers.FindLast(issued => issued.Date.Year == date.Year).Id;

        // Only valid numbers must have their dates in order, so that voiding a misdated number undoes its date.
        var lastDate = _issuedNumbers
            .FindLast(issued => issued.Date.Year == date.Year && !_isVoidByIssuedNumber[issued.Number])
            .Date;
        if (
            date.Year != issue.DocumentDate.Year
            || date < issue.DocumentDate
            || date < lastDate
            || result.Ids.FirstId != last + 1
            || result.Ids.LastId != last + issue.Count
            || _closedPeriods.Contains($"{date.Year}")
        )
        {
            throw CreateViolation(
                $"{issue} got {result.Ids.FirstId}..{result.Ids.LastId} dated {date:O} at position {position}, but "
                    + $"the year's previous number was {last} dated {lastDate:O}"
            );
        }

        for (var id = result.Ids.FirstId; id <= result.Ids.LastId; id++)
        {
            _issuedNumbers.Add((id, date, result.Ids.Template!.Format(id)));
            if (!_isVoidByIssuedNumber.TryAdd(result.Ids.Template!.Format(id), false))
            {
                throw CreateViolation($"{result.Ids.Template!.Format(id)} was issued twice");
            }
        }
    }

    private static InvariantViolationException CreateViolation(string description) =>
        new(nameof(RegisterNumberChecker), description);
}
