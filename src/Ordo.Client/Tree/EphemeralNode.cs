namespace Ordo.Client;

/// <summary>An ephemeral node that has the exclusive use of its lease.</summary>
internal sealed class EphemeralNode(LeasePool leases, ClientLease lease, string path) : IEphemeralNode
{
    private bool _isDisposed;

    public string Path => path;

    public long LeaseId => (long)lease.Id;

    public CancellationToken Lost { get; } = lease.Lost;

    /// <remarks>Deleting the node by its path would be wrong, because another client may have recreated it.</remarks>
    public async ValueTask DisposeAsync()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            lease.EndWork();
            await leases.CloseAsync(lease).ConfigureAwait(false);
        }
    }
}
