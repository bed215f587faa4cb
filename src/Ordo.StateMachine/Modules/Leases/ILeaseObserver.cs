namespace Ordo.StateMachine;

/// <summary>A module whose records belong to leases, and end with them.</summary>
internal interface ILeaseObserver
{
    /// <summary>Clients can no longer use the lease, but its owner may still believe that it is valid.</summary>
    void OnLeaseRevoked(ulong leaseId, CommandContext context);

    /// <summary>The lease was closed or has expired, so its owner no longer relies on it.</summary>
    void OnLeaseRemoved(ulong leaseId, CommandContext context);

    /// <summary>Counts the records that ending the lease would read or remove.</summary>
    int CountRecords(ulong leaseId);
}
