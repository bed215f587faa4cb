using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Ids are unique and each is exactly one step after the one before: of every sequence, in the order of execution, from
/// its creation to its removal. What a client was told is what was given, and nobody else was told the same.
/// </summary>
internal sealed class IdOrderChecker
{
    private readonly Dictionary<string, (long Last, long Step)> _lastIdAndStepBySequence = [];
    private readonly Dictionary<(string Name, long First), CommandExecution> _executionsByFirstId = [];
    private readonly HashSet<ulong> _acknowledgedPositions = [];

    /// <summary>A command took effect.</summary>
    public void OnCommandApplied(CommandExecution execution)
    {
        switch (execution.Envelope.Command)
        {
            case CreateSequenceCommand create
                when execution.Result
                    is {
                        Status: CommandStatus.Ok,
                        Payload: SequenceSettings { AlreadyExisted: false },
                        IsReplayed: false
                    }:
                _lastIdAndStepBySequence[create.Name] = (create.StartId - create.Step, create.Step);
                break;
            case RemoveSequenceCommand remove
                when execution.Result.Status == CommandStatus.Ok && !execution.Result.IsReplayed:
                _lastIdAndStepBySequence.Remove(remove.Name);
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
            !_executionsByFirstId.TryGetValue((name, result.Ids.FirstId), out var execution)
            || execution.Result.Ids.LastId != result.Ids.LastId
            || execution.Result.Ids.Step != result.Ids.Step
        )
        {
            throw new InvariantViolationException(
                nameof(IdOrderChecker),
                $"a client was told {result.Ids.FirstId}..{result.Ids.LastId} of {name}, which were never given"
            );
        }

        if (!_acknowledgedPositions.Add(execution.Position))
        {
            throw new InvariantViolationException(
                nameof(IdOrderChecker),
                $"two clients were told {result.Ids.FirstId}..{result.Ids.LastId} of {name}"
            );
        }

        return execution;
    }

    private void OnIdsIssued(NextIdsCommand next, CommandExecution execution)
    {
        var result = execution.Result;
        var (last, step) = _lastIdAndStepBySequence.GetValueOrDefault(next.Name, (0, 1)); // An unknown sequence is created by its first id.
        if (
            result.Ids.FirstId != last + step
            || result.Ids.Step != step
            || result.Ids.LastId != last + (next.Count * step)
        )
        {
            throw new InvariantViolationException(
                nameof(IdOrderChecker),
                $"{next.Name} gave {result.Ids.FirstId}..{result.Ids.LastId} at position {execution.Position}, {last} was the last id before"
            );
        }

        _lastIdAndStepBySequence[next.Name] = (result.Ids.LastId, step);
        _executionsByFirstId[(next.Name, result.Ids.FirstId)] = execution;
    }
}
