using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>A write that has been submitted, and whose reply has not been sent yet.</summary>
/// <param name="memoryBytes">What the connection's reservation holds for the write and its reply.</param>
/// <param name="slots">
/// The write holds one of these slots. It is released when the outcome is known and not when the reply is sent, so a
/// client that does not read cannot block the writes of others.
/// </param>
internal sealed class PendingWrite(int xid, WriteRequest request, long memoryBytes, SemaphoreSlim slots)
    : TaskCompletionSource<CommandOutcome>(TaskCreationOptions.RunContinuationsAsynchronously),
        ICommandCallback
{
    public int Xid => xid;

    public WriteRequest Request => request;

    public long MemoryBytes => memoryBytes;

    public void OnCompleted(in CommandResult result, ulong position) =>
        Complete(new CommandOutcome(result, null, position));

    public void OnFailed(in Failure failure) => Complete(new CommandOutcome(default, failure));

    private void Complete(CommandOutcome outcome)
    {
        slots.Release();
        SetResult(outcome);
    }
}
