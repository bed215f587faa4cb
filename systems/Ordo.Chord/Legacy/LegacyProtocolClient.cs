using Grpc.Core;
using Ordo.Chord.Transport;
using Ordo.CommandLine;

namespace Ordo.Chord.Legacy;

/// <summary>
/// A client for any registry or node that uses the classic protocol (the gRPC API of non-Ordo Chord nodes, described in
/// Chord's <c>docs/PROTOCOL.md</c>).
/// </summary>
/// <remarks>Every call throws <see cref="RpcException"/> if it fails.</remarks>
internal sealed class LegacyProtocolClient : IDisposable
{
    private readonly PeerChannel _channel;
    private readonly ChordServices.ChordServicesClient _client;

    /// <summary>Creates a client that connects on its first call.</summary>
    /// <param name="timeout">The timeout of each call, including the time to connect.</param>
    public LegacyProtocolClient(HostAndPort address, TimeSpan timeout)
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
                new register_input { Ipaddr = self.Host, Port = $"{self.Port}" },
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

    /// <summary>Asks a node to hand over all entries that it stores under the given key IDs.</summary>
    public Task<deligate_output> RequestKeyHandoverAsync(
        deligate_input ids,
        CancellationToken cancellation = default
    ) => _client.deligate_idsAsync(ids, cancellationToken: cancellation).ResponseAsync;

    /// <summary>Requests a node's ID and finger table.</summary>
    public Task<gft_output> GetFingerTableAsync(CancellationToken cancellation = default) =>
        _client.get_finger_tableAsync(new gft_input(), cancellationToken: cancellation).ResponseAsync;

    /// <summary>Asks the peer whether it is a registry or a node.</summary>
    public async Task<string> GetPeerTypeAsync(CancellationToken cancellation = default) =>
        (await _client.connection_typeAsync(new connection_type_input(), cancellationToken: cancellation)).Type;

    public void Dispose() => _channel.Dispose();
}
