using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that an administrative command adds exactly one audit record if it changes its target, and none otherwise.
/// A command whose effect the checker cannot see adds at most one, and none if it is rejected or replayed.
/// </summary>
internal static class AuditChecker
{
    public static Observation Observe(Command command, IStateView state) =>
        new(state.Topics.Find(AuditRules.TopicName)?.LastOffset ?? 0, DescribeTarget(command, state));

    public static void OnCommandApplied(CommandExecution execution, Observation before, Observation after)
    {
        var (command, result) = (execution.Envelope.Command, execution.Result);
        var added = after.RecordCount - before.RecordCount;
        var isValid = command switch
        {
            _ when before.Target is not null => added == (before.Target == after.Target ? 0 : 1),
            _ when result.Status != CommandStatus.Ok || result.IsReplayed => added == 0,
            NextIdsCommand or NextGroupCommand or IssueNumbersCommand or PublishCommand => added == 0,
            ChangeConfigurationCommand => true, // It can change several members.
            _ => added is 0 or 1,
        };
        if (!isValid)
        {
            throw new InvariantViolationException(
                nameof(AuditChecker),
                $"{command} returned {result.Status} at position {execution.Position}, and added {added} audit "
                    + $"records. Its target was '{before.Target}', and is '{after.Target}'"
            );
        }
    }

    private static string? DescribeTarget(Command command, IStateView state) =>
        command switch
        {
            CreateSequenceCommand
            or CreateRegisterCommand
            or SetKeyRetentionCommand
            or AdvanceSequenceCommand
            or VoidNumberCommand
            or DeleteSequenceCommand => DescribeSequence(command.TargetName, state),
            CreateTopicCommand or DeleteTopicCommand => $"{state.Topics.Contains(command.TargetName)}",
            CreateUserCommand or DeleteUserCommand => $"{state.AccessControl.Users.Count} users",
            _ => null,
        };

    private static string DescribeSequence(string name, IStateView state)
    {
        if (!state.Sequences.TryGet(name, out var sequence))
        {
            return state.Sequences.EnumerateDeletedNames().Contains(name) ? "deleted" : "missing";
        }

        var periods = state.Registers.DescribeRegister(name)?.Periods ?? [];
        var counters = periods.Select(period => (period.Name, period.LastIssuedId, period.VoidedCount));
        return $"{sequence.LastId} {sequence.IdempotencyKeyRetentionMs} {string.Join(", ", counters)}";
    }

    /// <param name="Target">Everything that the command can change, or null if the checker cannot see that.</param>
    internal readonly record struct Observation(long RecordCount, string? Target);
}
