using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Renews leases at an embedded member, which needs the application's thread pool to answer.</summary>
internal sealed class InProcessLeaseConnection(ITransportConnection connection) : ILeaseConnection
{
    private readonly Leases.LeasesClient _client = new(connection.Invoker);

    public Lease Grant(GrantLeaseRequest request, CancellationToken cancellationToken) =>
        _client.Grant(request, cancellationToken: cancellationToken);

    public KeepAliveReply KeepAlive(KeepAliveRequest request, CancellationToken cancellationToken) =>
        _client.KeepAlive(request, cancellationToken: cancellationToken);

    public void Dispose() => connection.Dispose();
}
