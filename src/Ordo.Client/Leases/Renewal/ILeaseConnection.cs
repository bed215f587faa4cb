using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>The connection of a <see cref="LeaseRenewer"/>. It makes one blocking call at a time.</summary>
/// <remarks>A failed or canceled call throws, and leaves the connection unusable.</remarks>
internal interface ILeaseConnection : IDisposable
{
    BatchKeepAliveResponse KeepAlive(BatchKeepAliveRequest request, CancellationToken cancellationToken);
}
