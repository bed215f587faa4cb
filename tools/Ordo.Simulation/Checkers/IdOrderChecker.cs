using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Ids are unique and each is exactly one step after the one before: of every sequence, in the order of execution, from
/// its creation to its removal. What a client was told is what was given, and nobody else was told the same.
/// </summary>
internal sealed class IdOrderChecker
{
    private readonly Dictionary<string, (long Last, long Step)> _sequences = [];
    private readonly Dictionary<(string Name, long First), CommandExecution> _executionsByFirstId = [];
    private readonly HashSet<ulong> _acknowledgedPositions = [];

    /// <summary>A command took effect.</summary>
    public void OnApplied(CommandExecution execution)
    {
        switch (execution.Envelope.Command)
        {
            case CreateSequenceCommand create
                when execution.Result is { Status: CommandStatus.Ok, AlreadyExisted: false, IsReplayed: false }:
                _sequences[create.Name] = (create.Start - create.Step, create.Step);
                break;
            case RemoveSequenceCommand remove
                when execution.Result.Status == CommandStatus.Ok && !execution.Result.IsReplayed:
                _sequences.Remove(remove.Name);
                break;
            case NextIdsCommand next when execution.IssuesNewIds:
                OnIdsIssued(next, execution);
                break;
        }
    }

    /// <summary>The execution that gave these ids; it may be told to one request only.</summary>
    public CommandExecution CheckResponse(string name, in CommandResult result)
    {
        if (
            !_executionsByFirstId.TryGetValue((name, result.FirstValue), out var execution)
            || execution.Result.LastValue != result.LastValue
            || execution.Result.SequenceStep != result.SequenceStep
        )
        {
            throw new InvariantViolationException(
                nameof(IdOrderChecker),
                $"a client was told {result.FirstValue}..{result.LastValue} of {name}, which were never given"
            );
        }

        if (!_acknowledgedPositions.Add(execution.Position))
        {
            throw new InvariantViolationException(
                nameof(IdOrderChecker),
                $"two clients were told {result.FirstValue}..{result.LastValue} of {name}"
            );
        }

        return execution;
    }

    private void OnIdsIssued(NextIdsCommand next, CommandExecution execution)
    {
        var result = execution.Result;
        var (last, step) = _sequences.GetValueOrDefault(next.Name, (0, 1)); // An unknown sequence is created by its first id.
        if (
            result.FirstValue != last + step
            || result.SequenceStep != step
            || result.LastValue != last + (next.Count * step)
        )
        {
            throw new InvariantViolationException(
                nameof(IdOrderChecker),
                $"{next.Name} gave {result.FirstValue}..{result.LastValue} at position {execution.Position}, {last} was the last id before"
            );
        }

        _sequences[next.Name] = (result.LastValue, step);
        _executionsByFirstId[(next.Name, result.FirstValue)] = execution;
    }
}
