using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Labs.Raft.Core;
using Ordo.Systems.Labs.Raft.Wire;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Raft;

/// <summary>Runs a <see cref="RaftNode"/> on an event loop, and carries its messages over gRPC.</summary>
internal sealed class RaftServer : IAsyncDisposable
{
    public const string ForeignPeerAdvice = "Start every server of the cluster with 'ordo systems raft server'.";

    private const int MaxRequestBytes = 64 * 1024;

    /// <summary>Limits the calls that wait for a silent peer. A later response would be of no use.</summary>
    private static readonly TimeSpan PeerCallTimeout = TimeSpan.FromSeconds(1);

    private readonly int _id;
    private readonly IReadOnlyDictionary<int, HostAndPort> _addresses;
    private readonly Action<string> _print;
    private readonly Dictionary<int, GrpcChannel> _channels;
    private readonly NodeEventLoop<RaftMessage> _loop;
    private readonly KestrelHost _host = new();
    private readonly CancellationToken _stopping;
    private readonly ConcurrentDictionary<string, bool> _printedWarnings = new(StringComparer.Ordinal);

    public RaftServer(int id, IReadOnlyDictionary<int, HostAndPort> addresses, Action<string> print)
    {
        _id = id;
        _addresses = addresses;
        _print = print;
        _stopping = _host.StoppingToken;
        _channels = addresses.Keys.ToDictionary(
            key => key,
            key => GrpcChannelFactory.CreateForPeer(addresses[key].ToUri())
        );

        var node = new RaftNode(id, [.. addresses.Keys], new SeededRandom((ulong)Random.Shared.NextInt64()));
        _loop = new(node, journal: null, (to, request) => _ = SendAsync((int)to.Number, request), print);
    }

    /// <summary>Serves requests until canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var address = _addresses[_id];
        _host.ListenGrpc(KestrelHost.ResolveEndPoint(address), $"{address}");
        _host.AddGrpcService(new RaftGrpcService(this, _addresses, _print), MaxRequestBytes);
        _host.AddGrpcService(new RaftPeerGrpcService(this), MaxRequestBytes);
        await _host.StartAsync(stop);

        // The first gRPC call of a process can take longer than an election, so the server first calls itself. That
        // call is rejected, because a server is not its own peer.
        await SendAsync(_id, new RequestVote(Term: 0, _id));

        _print($"The server starts at {address}");
        await _loop.RunAsync(stop);
    }

    public bool IsPeer(int id) => id != _id && _addresses.ContainsKey(id);

    /// <summary>Passes a request to the node, and returns its result.</summary>
    /// <exception cref="RpcException">The server is suspended or stopping.</exception>
    public async Task<TResult> HandleAsync<TResult>(RaftMessage request)
        where TResult : RaftMessage
    {
        try
        {
            var result = await _loop.SubmitRequestAsync(request, _stopping);
            return result is Unavailable
                ? throw CreateUnavailableError("The server is currently suspended. Try again later.")
                : (TResult)result;
        }
        catch (OperationCanceledException)
        {
            throw CreateUnavailableError("The server is stopping.");
        }
    }

    /// <summary>Prints a warning only once, because its cause repeats with every heartbeat.</summary>
    public void WarnOnce(string warning)
    {
        if (_printedWarnings.TryAdd(warning, true))
        {
            StandardError.WriteLine(warning);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        foreach (var channel in _channels.Values)
        {
            channel.Dispose();
        }
    }

    private static RpcException CreateUnavailableError(string text) => new(new Status(StatusCode.Unavailable, text));

    private async Task SendAsync(int peer, RaftMessage request)
    {
        try
        {
            var result = await CallAsync(peer, request);
            await _loop.PostMessageAsync(Address.ForNode(peer), result, _stopping);
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.Unimplemented)
        {
            WarnOnce($"Server {peer} at {_addresses[peer]} runs another implementation. {ForeignPeerAdvice}");
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.InvalidArgument && peer != _id)
        {
            WarnOnce($"Server {peer} at {_addresses[peer]} has rejected this server. {failure.Status.Detail}");
        }
        catch (Exception failure) when (failure is RpcException or OperationCanceledException)
        {
            // The election tolerates lost messages. The next heartbeat or election calls the peer again.
        }
    }

    private async Task<RaftMessage> CallAsync(int peer, RaftMessage request)
    {
        var client = new RaftPeerService.RaftPeerServiceClient(_channels[peer]);
        var options = new CallOptions(deadline: DateTime.UtcNow + PeerCallTimeout, cancellationToken: _stopping);
        switch (request)
        {
            case RequestVote(var term, var candidateId):
                var vote = await client.RequestVoteAsync(new() { Term = term, SenderId = candidateId }, options);
                return new RequestVoteResult(vote.Term, vote.Success);
            case AppendEntries(var term, var leaderId):
                var response = await client.AppendEntriesAsync(new() { Term = term, SenderId = leaderId }, options);
                return new AppendEntriesResult(response.Term, response.Success);
            default:
                throw new UnreachableException($"{request} is not a call between servers.");
        }
    }
}
