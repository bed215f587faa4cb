using Ordo.Replication;
using Ordo.Server.Embedded;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Embedded;

/// <summary>
/// A member that answers what a test gives it, one answer for each call, in order; then it does not answer any more.
/// </summary>
internal sealed class FakeInProcessMember : IInProcessMember
{
    private readonly Queue<Task<CommandOutcome>> _queuedCommandOutcomes = [];

    public int Id => 1;

    public bool CanRetryCalls { get; set; } = true;

    /// <summary>What it was asked.</summary>
    public List<Command> SubmittedCommands { get; } = [];

    public void EnqueueSuccess(long id) =>
        EnqueueOutcome(
            new CommandOutcome(
                new CommandResult
                {
                    Status = CommandStatus.Ok,
                    FirstIdOrOffset = id,
                    LastIdOrOffset = id,
                    SequenceStep = 1,
                },
                null
            )
        );

    public void EnqueueRejection(CommandStatus status) =>
        EnqueueOutcome(new CommandOutcome(CommandResult.FromStatus(status), null));

    public void EnqueueUnavailable(string reason) =>
        EnqueueOutcome(new CommandOutcome(default, new Failure(FailureKind.Unavailable, reason)));

    public void EnqueueOutcomeUnknown(string reason) =>
        EnqueueOutcome(new CommandOutcome(default, new Failure(FailureKind.OutcomeUnknown, reason)));

    /// <summary>The next call is answered when the test says so.</summary>
    public TaskCompletionSource<CommandOutcome> EnqueuePendingOutcome()
    {
        var completion = new TaskCompletionSource<CommandOutcome>(TaskCreationOptions.RunContinuationsAsynchronously);
        _queuedCommandOutcomes.Enqueue(completion.Task);
        return completion;
    }

    public Task<CommandOutcome> SubmitAsync(Command command, TimeSpan deadline)
    {
        SubmittedCommands.Add(command);
        return _queuedCommandOutcomes.Dequeue();
    }

    public bool HasStopped => false;

    public Task<ReadOutcome<T>> ReadAsync<T>(Func<OrdoState, T> read, bool local, TimeSpan timeout) =>
        Task.FromResult(
            new ReadOutcome<T>(default, new Failure(FailureKind.Unavailable, local ? "local" : "linearizable"))
        );

    public Task<ReadOutcome<T>> WaitForValueAsync<T>(
        string name,
        Func<OrdoState, T?> read,
        bool local,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
        where T : class => ReadAsync(read, local, timeout)!;

    public Task<ClusterStatus?> GetClusterStatusAsync() => Task.FromResult<ClusterStatus?>(null);

    private void EnqueueOutcome(CommandOutcome outcome) => _queuedCommandOutcomes.Enqueue(Task.FromResult(outcome));
}
