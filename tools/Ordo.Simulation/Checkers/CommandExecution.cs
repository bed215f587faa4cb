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

    /// <summary>Returns an equivalent execution for each key that a merged command has served.</summary>
    /// <param name="state">The state after the command.</param>
    public IEnumerable<CommandExecution> SplitByKey(IStateView state)
    {
        if (
            Envelope.Command is not NextIdsForKeysCommand command
            || Result is not { Payload: IdsForKeys ids, IsReplayed: false }
        )
        {
            yield break;
        }

        foreach (var (index, key) in command.Keys.Where((_, i) => (ids.IssuedKeys & (1UL << i)) != 0).Index())
        {
            var id = ids.FirstId + (index * ids.Step);
            state.Sequences.TryGetIdempotencyKeyInfo(command.Name, key, state.ClusterTimeMs, out var stored);
            yield return this with
            {
                Envelope = Envelope with
                {
                    Command = new NextIdsCommand(command.Name, 1, command.CreateIfMissing, key),
                    SessionRequestId = null,
                },
                Result = CommandResult.Ok(new IssuedIds(id, id, ids.Step, stored.ExpiresAtMs)),
            };
        }
    }
}
