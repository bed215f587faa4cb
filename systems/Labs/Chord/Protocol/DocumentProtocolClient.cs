using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Transport;

namespace Ordo.Systems.Labs.Chord.Protocol;

/// <summary>Calls a registry or a node, either Ordo's or the original, through the document's protocol.</summary>
/// <remarks>Every call throws <see cref="RpcException"/> if it fails.</remarks>
internal sealed class DocumentProtocolClient : IDisposable
{
    private readonly PeerChannel _channel;
    private readonly ChordServices.ChordServicesClient _client;

    /// <summary>Creates a client that connects on its first call.</summary>
    /// <param name="timeout">The timeout of each call, including the time to connect.</param>
    public DocumentProtocolClient(HostAndPort address, TimeSpan timeout)
    {
        Address = address;
        _channel = new PeerChannel(address, timeout);
        _client = new ChordServices.ChordServicesClient(_channel.Invoker);
    }

    public HostAndPort Address { get; }

    /// <summary>Requests a node ID from a registry.</summary>
    public Task<register_output> RegisterAsync(HostAndPort self, CancellationToken cancellation = default) =>
        _client
            .registerAsync(
                new register_input
                {
                    Ipaddr = self.Host,
                    Port = $"{self.Port}",
                    IsOrdo = true,
                },
                cancellationToken: cancellation
            )
            .ResponseAsync;

    public Task<deregister_output> DeregisterAsync(int id, CancellationToken cancellation = default) =>
        _client.deregisterAsync(new deregister_input { Id = id }, cancellationToken: cancellation).ResponseAsync;

    /// <summary>Asks a registry for a node's predecessor and fingers.</summary>
    public Task<pft_output> GetFingerTableFromRegistryAsync(int id, CancellationToken cancellation = default) =>
        _client.populate_finger_tableAsync(new pft_input { Id = id }, cancellationToken: cancellation).ResponseAsync;

    public Task<gci_output> GetRegisteredNodesAsync(CancellationToken cancellation = default) =>
        _client.get_chord_infoAsync(new gci_input(), cancellationToken: cancellation).ResponseAsync;

    public Task<save_output> SaveAsync(string key, string text, CancellationToken cancellation = default) =>
        _client.saveAsync(new save_input { Key = key, Text = text }, cancellationToken: cancellation).ResponseAsync;

    public Task<remove_output> RemoveAsync(string key, CancellationToken cancellation = default) =>
        _client.removeAsync(new remove_input { Key = key }, cancellationToken: cancellation).ResponseAsync;

    public Task<find_output> FindAsync(string key, CancellationToken cancellation = default) =>
        _client.findAsync(new find_input { Key = key }, cancellationToken: cancellation).ResponseAsync;

    /// <summary>Requests a node's ID and finger table.</summary>
    public Task<gft_output> GetFingerTableAsync(CancellationToken cancellation = default) =>
        _client.get_finger_tableAsync(new gft_input(), cancellationToken: cancellation).ResponseAsync;

    /// <summary>Asks the peer whether it is a registry or a node.</summary>
    public async Task<string> GetPeerTypeAsync(CancellationToken cancellation = default) =>
        (await _client.connection_typeAsync(new connection_type_input(), cancellationToken: cancellation)).Type;

    public async Task<bool> IsOrdoServerAsync(CancellationToken cancellation) =>
        (await _client.connection_typeAsync(new connection_type_input(), cancellationToken: cancellation)).IsOrdo;

    public void Dispose() => _channel.Dispose();
}
