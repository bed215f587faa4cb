using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Asks members for the cluster status, and keeps the connections that it opens for that.</summary>
internal sealed class MemberStatusReader(
    ClientSettings settings,
    MemberDialer dialer,
    OpenConnections connections,
    ClusterBinding cluster,
    CancellationToken closingToken
)
{
    /// <summary>Returns null if the member does not answer in time.</summary>
    public Task<Cluster?> TryGetClusterAsync(MemberConnection connection, TimeSpan timeout) =>
        connection.Channel.TryCallAsync(ReadInvoker.GetClusterRpc, new(), timeout, closingToken);

    /// <summary>Returns an open connection with a fresh status, or null if no member of this cluster answers.</summary>
    public async Task<OpenedConnection?> TryGetStatusAsync(Uri address)
    {
        if (connections.Find(address) is { } existing)
        {
            if (await TryGetClusterAsync(existing, settings.StallTimeout).ConfigureAwait(false) is { } status)
            {
                return status.Id == cluster.Id ? new OpenedConnection(existing, status) : null;
            }

            // The connection may have broken unnoticed while it was idle.
            connections.CloseOther(address);
        }

        OpenedConnection opened;
        try
        {
            opened = await dialer.OpenAsync(address, settings.StallTimeout, closingToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is MemberCallException or OperationCanceledException)
        {
            return null;
        }

        if (opened.Status.Id == cluster.Id && connections.TryAddOther(opened.Connection))
        {
            OrdoClientTelemetry.RecordConnectionOpened(MemberAddress.Format(address));
            return opened;
        }

        opened.Dispose();
        return null;
    }
}
