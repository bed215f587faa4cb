using Ordo.CommandLine;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Chord.Transport;

/// <summary>Creates the gRPC host of a node or of a registry, the server that assigns IDs to nodes.</summary>
internal static class ChordGrpcHostFactory
{
    /// <summary>
    /// The maximum size of a message that a node accepts. The limit allows for a full batch of messages plus one
    /// key-value pair of the maximum size.
    /// </summary>
    public const int MaxMessageBytes = 4 * 1024 * 1024;

    private const int MaxConnections = 100_000; // Up to 65,536 nodes each connect once to a registry.

    /// <summary>Creates a gRPC host without starting it.</summary>
    /// <param name="address">The address to listen on. It may contain a host name.</param>
    /// <exception cref="ListenException">The host name could not be resolved.</exception>
    public static KestrelHost Create(HostAndPort address)
    {
        var host = new KestrelHost(MaxConnections);
        host.ListenGrpc(KestrelHost.ResolveEndPoint(address), address.ToString());
        return host;
    }
}
