using Grpc.Core;
using Ordo.Chord.Core;
using Ordo.Chord.Transport;
using Ordo.Chord.V1;
using Ordo.CommandLine;

namespace Ordo.Chord.Client;

/// <summary>A client of <c>ordo.chord.v1.Chord</c> on one node of ours.</summary>
internal sealed class RingClient : IDisposable
{
    private readonly PeerChannel _channel;
    private readonly V1.Chord.ChordClient _client;

    /// <summary>Prepares the way; nothing is sent before the first call.</summary>
    /// <param name="timeout">How long each call may take, the connection included.</param>
    public RingClient(HostAndPort address, TimeSpan timeout)
    {
        Address = address;
        _channel = new PeerChannel(address, timeout);
        _client = new V1.Chord.ChordClient(_channel.Invoker);
    }

    public HostAndPort Address { get; }

    /// <summary>The text under a key.</summary>
    /// <exception cref="RpcException">The call did not end well; NOT_FOUND when there is no text.</exception>
    public Task<GetReply> GetAsync(string key, CancellationToken cancellation) =>
        _client.GetAsync(new GetRequest { Key = key }, cancellationToken: cancellation).ResponseAsync;

    /// <summary>Saves a text.</summary>
    /// <exception cref="RpcException">The call did not end well; so it is with all methods here.</exception>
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

    /// <summary>A node of this address from inside; the first when no id is given.</summary>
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
