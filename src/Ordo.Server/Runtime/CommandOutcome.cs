using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

internal readonly record struct CommandOutcome(CommandResult Result, Failure? Failure);

internal readonly record struct ReadOutcome<T>(T? Value, Failure? Failure);

/// <summary>Turns a command's callbacks into a task that the face awaits.</summary>
internal sealed class CommandCompletionSource()
    : TaskCompletionSource<CommandOutcome>(TaskCreationOptions.RunContinuationsAsynchronously),
        ICommandCallback
{
    public void OnCompleted(in CommandResult result) => TrySetResult(new CommandOutcome(result, null));

    public void OnFailed(in Failure failure) => TrySetResult(new CommandOutcome(default, failure));
}

internal sealed class ReadCompletionSource<T>(Func<OrdoState, T> read)
    : TaskCompletionSource<ReadOutcome<T>>(TaskCreationOptions.RunContinuationsAsynchronously),
        IStateReadCallback
{
    public void OnReadReady(OrdoState state)
    {
        try
        {
            TrySetResult(new ReadOutcome<T>(read(state), null));
        }
#pragma warning disable CA1031 // A face's mistake is the face's: it gets its own exception, and the loop goes on.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            TrySetException(failure);
        }
    }

    public void OnFailed(in Failure failure) => TrySetResult(new ReadOutcome<T>(default, failure));
}

/// <summary>A request for a copy of what the member shows; answered by the shell, not by the member.</summary>
internal sealed record MemberInfoRequest(TaskCompletionSource<LocalMemberInfo?> ResponseSource) : MemberInput;
