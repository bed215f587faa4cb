using Microsoft.AspNetCore.Connections;

namespace Ordo.Server;

/// <summary>Serves the ZooKeeper port. The optional project Ordo.Server.ZooKeeper implements it.</summary>
/// <remarks>It is created before the member starts, so that it can listen to the events of the state.</remarks>
internal interface IZooKeeperFrontEnd
{
    /// <summary>Serves one client until its connection closes. TLS has already been negotiated.</summary>
    Task ServeAsync(ConnectionContext connection);
}
