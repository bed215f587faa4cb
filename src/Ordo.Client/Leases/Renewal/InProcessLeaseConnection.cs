using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Renews leases at an embedded member, which needs the application's thread pool to answer.</summary>
internal sealed class InProcessLeaseConnection(ITransportConnection connection) : ILeaseConnection
{
    private readonly LeaseService.LeaseServiceClient _client = new(connection.Invoker);

    public BatchKeepAliveResponse KeepAlive(BatchKeepAliveRequest request, CancellationToken cancellationToken) =>
        _client.BatchKeepAlive(request, cancellationToken: cancellationToken);

    public void Dispose() => connection.Dispose();
}
