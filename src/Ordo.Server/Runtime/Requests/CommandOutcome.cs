using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>The result of a command, or why it has none.</summary>
/// <param name="Position">
/// The state machine's position for this command, or 0 for a failure. The position counts the applied commands and
/// configuration changes.
/// </param>
internal readonly record struct CommandOutcome(CommandResult Result, Failure? Failure, ulong Position = 0);

/// <summary>The value of a read, or why it has none.</summary>
internal readonly record struct ReadOutcome<T>(T? Value, Failure? Failure);

/// <summary>Turns a command's callbacks into a task that an operation can await.</summary>
internal sealed class CommandCompletionSource()
    : TaskCompletionSource<CommandOutcome>(TaskCreationOptions.RunContinuationsAsynchronously),
        ICommandCallback
{
    public void OnCompleted(in CommandResult result, ulong position) =>
        TrySetResult(new CommandOutcome(result, null, position));

    public void OnFailed(in Failure failure) => TrySetResult(new CommandOutcome(default, failure));
}

internal sealed class ReadCompletionSource<T>(Func<IStateView, T> read)
    : TaskCompletionSource<ReadOutcome<T>>(TaskCreationOptions.RunContinuationsAsynchronously),
        IStateReadCallback
{
    public void OnReadReady(IStateView state)
    {
        try
        {
            TrySetResult(new ReadOutcome<T>(read(state), null));
        }
#pragma warning disable CA1031 // Pass any exception to the caller, so that the event loop keeps running.
        catch (Exception failure) when (failure is not HistoryReadException)
#pragma warning restore CA1031
        {
            TrySetException(failure);
        }
    }

    public void OnFailed(in Failure failure) => TrySetResult(new ReadOutcome<T>(default, failure));
}

/// <summary>
/// Asks the event loop for the member's current status, such as its role. The result is null if the member has stopped.
/// </summary>
internal sealed record MemberInfoRequest(TaskCompletionSource<LocalMemberInfo?> ResponseSource) : MemberInput
{
    public override void Reject(in Failure failure) => ResponseSource.TrySetResult(null);
}
