using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that each ID of a sequence is exactly one step after the previous one, from the creation of the sequence to
/// its removal. Clients must receive only issued IDs, and no two requests may receive the same ID.
/// </summary>
internal sealed class IdOrderChecker
{
    private readonly Dictionary<string, (long Last, long Step)> _lastIdAndStepBySequence = [];
    private readonly Dictionary<(string Name, long First), CommandExecution> _executionsByFirstId = [];

    /// <summary>The highest ID of each name. It survives a deletion, but not a purge.</summary>
    private readonly Dictionary<string, long> _highestIdByName = [];
    private readonly HashSet<ulong> _acknowledgedPositions = [];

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
            case DeleteSequenceCommand remove
                when execution.Result.Status == CommandStatus.Ok && !execution.Result.IsReplayed:
                _lastIdAndStepBySequence.Remove(remove.Name);
                if (remove.Purge)
                {
                    _highestIdByName.Remove(remove.Name);
                }

                break;
            case NextIdsCommand next when execution.IssuesNewIds:
                OnIdsIssued(next, execution);
                break;
        }
    }

    /// <summary>
    /// Checks that the cluster issued the IDs in a response, and that no other request received them. Returns the
    /// execution of the command that issued them.
    /// </summary>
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
                $"a client received {result.Ids.FirstId}..{result.Ids.LastId} of {name}, which were never issued"
            );
        }

        if (!_acknowledgedPositions.Add(execution.Position))
        {
            throw new InvariantViolationException(
                nameof(IdOrderChecker),
                $"two clients received {result.Ids.FirstId}..{result.Ids.LastId} of {name}"
            );
        }

        return execution;
    }

    private void OnIdsIssued(NextIdsCommand next, CommandExecution execution)
    {
        var result = execution.Result;
        // If the sequence does not exist, the first request for an ID creates it.
        var (last, step) = _lastIdAndStepBySequence.GetValueOrDefault(next.Name, (0, 1));
        if (
            result.Ids.FirstId != last + step
            || result.Ids.Step != step
            || result.Ids.LastId != last + (next.Count * step)
        )
        {
            throw new InvariantViolationException(
                nameof(IdOrderChecker),
                $"{next.Name} issued {result.Ids.FirstId}..{result.Ids.LastId} at position {execution.Position}, but the previous ID was {last}"
            );
        }

        if (_highestIdByName.TryGetValue(next.Name, out var highest) && result.Ids.FirstId <= highest)
        {
            throw new InvariantViolationException(
                nameof(IdOrderChecker),
                $"{next.Name} issued {result.Ids.FirstId}, although it had reached {highest} before its deletion"
            );
        }

        _highestIdByName[next.Name] = result.Ids.LastId;
        _lastIdAndStepBySequence[next.Name] = (result.Ids.LastId, step);
        _executionsByFirstId[(next.Name, result.Ids.FirstId)] = execution;
    }
}
