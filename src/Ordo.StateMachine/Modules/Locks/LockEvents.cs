namespace Ordo.StateMachine;

/// <summary>A waiting lease got the lock, left the queue, or repeated its request.</summary>
/// <remarks>The wait key includes the lease, so a release wakes only the next waiter and not the whole queue.</remarks>
public sealed record LockWaiterChanged(string LockName, ulong LeaseId) : StateEvent
{
    public override string WaitKey => GetWaitKey(LockName, LeaseId);

    public static string GetWaitKey(string lockName, ulong leaseId) => $"lock/{lockName}/{leaseId}";
}

/// <summary>A lock has gained or lost a holder.</summary>
public sealed record LockHoldersChanged(string LockName) : StateEvent
{
    public override string WaitKey => GetWaitKey(LockName);

    public static string GetWaitKey(string lockName) => $"lock/{lockName}";
}
