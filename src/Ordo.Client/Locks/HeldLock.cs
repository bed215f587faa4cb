using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>A lock that the application holds. It has the exclusive use of its lease until it is disposed.</summary>
internal sealed class HeldLock(OrdoClient client, ClientLease lease, LockFence fence) : IHeldLock
{
    private bool _isReleased;

    public long Token => fence.Token;

    public LockFence Fence => fence;

    public long LeaseId => (long)lease.Id;

    public bool IsHeld => lease.IsValid && !Volatile.Read(ref _isReleased);

    public CancellationToken Lost { get; } = lease.Lost;

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isReleased, true))
        {
            return;
        }

        lease.EndWork();

        // Closing the lease also releases the lock. A separate release pays off only if the lease can be reused.
        var canReuseLease = client.Settings.UseSessions && lease.IsValid;
        if (canReuseLease)
        {
            try
            {
                var release = new ReleaseLockRequest { Name = fence.LockName, LeaseId = lease.Id };

                // Do not delay a shutdown for the whole call timeout if the cluster is unavailable.
                var timeout = client.Leases.GetReleaseTimeout();
                await client.ExecuteAsync(release, static _ => true, declaration: null, timeout).ConfigureAwait(false);
            }
            catch (Exception failure)
                when (failure is OrdoException or ObjectDisposedException or OperationCanceledException)
            {
                canReuseLease = false;
            }
        }

        await (canReuseLease ? client.Leases.ReturnAsync(lease) : client.Leases.CloseAsync(lease)).ConfigureAwait(
            false
        );
    }
}
