using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Core;
using Ordo.Systems.Labs.Chord.Transport;
using Ordo.Systems.Labs.Chord.V1;

namespace Ordo.Systems.Labs.Chord.Client;

/// <summary>A client for the <c>ordo.chord.v1.Chord</c> service of one Ordo node.</summary>
/// <remarks>Every call throws <see cref="RpcException"/> if it fails.</remarks>
internal sealed class RingClient : IDisposable
{
    private readonly PeerChannel _channel;
    private readonly V1.Chord.ChordClient _client;

    /// <summary>Creates a client that connects on its first call.</summary>
    /// <param name="timeout">The timeout of each call, including the time to connect.</param>
    public RingClient(HostAndPort address, TimeSpan timeout)
    {
        Address = address;
        _channel = new PeerChannel(address, timeout);
        _client = new V1.Chord.ChordClient(_channel.Invoker);
    }

    public HostAndPort Address { get; }

    /// <summary>Returns the value of a key.</summary>
    /// <exception cref="RpcException">The call failed. The status is NOT_FOUND if the key does not exist.</exception>
    public Task<GetReply> GetAsync(string key, CancellationToken cancellation) =>
        _client.GetAsync(new GetRequest { Key = key }, cancellationToken: cancellation).ResponseAsync;

    public Task<PutReply> PutAsync(string key, string text, bool onlyIfAbsent, CancellationToken cancellation) =>
        _client
            .PutAsync(
                new PutRequest
                {
                    Key = key,
                    Text = text,
                    OnlyIfAbsent = onlyIfAbsent,
                },
                cancellationToken: cancellation
            )
            .ResponseAsync;

    public Task<RemoveReply> RemoveAsync(string key, CancellationToken cancellation) =>
        _client.RemoveAsync(new RemoveRequest { Key = key }, cancellationToken: cancellation).ResponseAsync;

    public Task<LookupReply> LookupAsync(string key, CancellationToken cancellation) =>
        _client.LookupAsync(new LookupRequest { Key = key }, cancellationToken: cancellation).ResponseAsync;

    /// <summary>
    /// Returns the state of the virtual node with the given ID. A null ID selects the process's first virtual node.
    /// </summary>
    public Task<NodeDescription> DescribeNodeAsync(RingId? id, CancellationToken cancellation)
    {
        var request = new DescribeRequest();
        if (id is { } nodeId)
        {
            request.Id = RingMessageCodec.ToWire(nodeId);
        }

        return _client.DescribeAsync(request, cancellationToken: cancellation).ResponseAsync;
    }

    public void Dispose() => _channel.Dispose();
}
