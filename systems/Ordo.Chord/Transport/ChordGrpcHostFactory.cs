using Ordo.CommandLine;
using Ordo.Systems.Hosting;

namespace Ordo.Chord.Transport;

/// <summary>The ports of a registry or a node: at an address as people type it.</summary>
internal static class ChordGrpcHostFactory
{
    /// <summary>
    /// The longest message a node takes: a batch of entries, and one more with the largest key and text.
    /// </summary>
    public const int MaxMessageBytes = 4 * 1024 * 1024;

    private const int MaxConnections = 100_000; // A registry of the largest ring has one from each node.

    /// <summary>Prepares a port of gRPC. Nothing listens before it is started.</summary>
    /// <param name="address">Where to listen; a host name is resolved.</param>
    /// <exception cref="ListenException">There is no such host.</exception>
    public static KestrelHost Create(HostAndPort address)
    {
        var host = new KestrelHost(MaxConnections);
        host.ListenGrpc(KestrelHost.ResolveEndPoint(address), address.ToString());
        return host;
    }
}
