using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// An applied command and its result. <c>Position</c> is the command's place in the order of execution.
/// </summary>
internal sealed record CommandExecution(ulong Position, CommandEnvelope Envelope, CommandResult Result)
{
    /// <summary>How many commands precede this one in its batch. They all have the same origin.</summary>
    public int IndexInEntry { get; init; }

    /// <summary>
    /// Whether the command issued new IDs. This is false for a retry that received the IDs of an earlier attempt.
    /// </summary>
    public bool IssuesNewIds =>
        Envelope.Command is NextIdsCommand && Result is { Status: CommandStatus.Ok, IsReplayed: false };

    /// <summary>
    /// Returns an equivalent execution for each request of a <see cref="NextGroupCommand"/>. Returns none for any other
    /// command, or if the group was rejected as a whole.
    /// </summary>
    public IReadOnlyList<CommandExecution> SplitGroup()
    {
        if (Envelope.Command is not NextGroupCommand group || Result.Payload is not GroupResults results)
        {
            return [];
        }

        var split = NextGroupCommand.SplitRuns(results).ToList();
        if (split.Count != group.Requests.Count)
        {
            throw new InvariantViolationException(
                nameof(ExactlyOnceChecker),
                $"a group of {group.Requests.Count} requests got {split.Count} results at position {Position}"
            );
        }

        return
        [
            .. group.Requests.Zip(split, (request, result) =>
                this with
                {
                    Envelope = Envelope with { Command = request, SessionRequestId = null },
                    Result = Result.IsReplayed ? result with { Replay = Result.Replay } : result,
                }
            ),
        ];
    }
}
