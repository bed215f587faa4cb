using System.Diagnostics;
using Grpc.Core;
using Grpc.Net.Client;
using Ordo.Classics.Raft.Wire;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Systems.Hosting;

namespace Ordo.Classics.Raft;

/// <summary>
/// Hosts a <see cref="RaftLabNode"/> on a port. A lock protects the node, a timer drives its timeouts, and calls to
/// other servers run asynchronously.
/// </summary>
internal sealed class RaftLabServer : IAsyncDisposable
{
    /// <summary>
    /// The timeout of a call to another server. It covers several election timeouts, so a later response would be of no
    /// use.
    /// </summary>
    private static readonly TimeSpan PeerCallTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan WriteCommitTimeout = TimeSpan.FromSeconds(5);

    private const int MaxMessageBytes = 4 * 1024 * 1024;

    /// <summary>The maximum combined length of a key and its value, so that they fit in one message.</summary>
    private const int MaxKeyPlusValueLength = 1024 * 1024;

    private const float MaxSuspendSeconds = 24 * 60 * 60;

    private readonly RaftClusterConfig _config;
    private readonly MemberId _selfId;
    private readonly Action<string> _print;
    private readonly KestrelHost _kestrelHost = new();
    private readonly List<GrpcChannel> _peerChannels;
    private readonly TaskCompletionSource _stopOrFailureSignal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly Lock _lock = new();
    private readonly Timer _tickTimer;
    private readonly long _startTimestamp = Stopwatch.GetTimestamp();

    // The node's clock stops while the server is suspended, so it lags by the total duration of all suspensions.
    private TimeSpan _totalSuspendedTime;
    private TimeSpan _suspendedUntil;
    private RaftLabNode? _node; // Null unless the server is running.

    public RaftLabServer(RaftClusterConfig config, MemberId self, Action<string> print)
    {
        (_config, _selfId, _print) = (config, self, print);
        _tickTimer = new Timer(_ => OnTimer());
        _peerChannels =
        [
            .. config.MemberIds.Select(member => GrpcChannelFactory.Create(config[member].Address.ToUri())),
        ];
        var address = config[self].Address;
        _kestrelHost.ListenGrpc(KestrelHost.ResolveEndPoint(address), $"{address}");
        _kestrelHost.AddGrpcService(new RaftGrpcService(this), MaxMessageBytes);
        _kestrelHost.AddGrpcService(new RaftClientGrpcService(this), MaxMessageBytes);
        _kestrelHost.AddGrpcService(new SnakeCaseClientGrpcService(this), MaxMessageBytes);
    }

    public RaftServerConfig SelfConfig => _config[_selfId];

    private TimeSpan ElapsedSinceStart => Stopwatch.GetElapsedTime(_startTimestamp);

    private Instant NowExcludingSuspensions => default(Instant) + (ElapsedSinceStart - _totalSuspendedTime);

    /// <summary>Serves requests until canceled.</summary>
    /// <exception cref="CommandException">
    /// The port cannot be listened on, or a Raft invariant is broken.
    /// </exception>
    public async Task RunAsync(CancellationToken stop)
    {
        await _kestrelHost.StartAsync(stop);

        // The first gRPC call of a process can take several election timeouts. The server warms up by calling itself.
        // That call is rejected, because the node does not exist yet.
        await CallPeerAndHandleResponseAsync(
            RaftMessageMapper.ToPeerCall(
                _selfId,
                new VoteRequest(default, default, default, IsLeadershipTransfer: false),
                SelfConfig.Id,
                _ => default
            )!
        );
        lock (_lock)
        {
            _print($"The server starts at {SelfConfig.Address}");
            _node = new RaftLabNode(
                _config,
                _selfId,
                _print,
                StandardError.WriteLine,
                (ulong)Random.Shared.NextInt64(),
                NowExcludingSuspensions
            );
            SetTimer();
        }

        using var stopping = stop.Register(() => _stopOrFailureSignal.TrySetResult());
        await _stopOrFailureSignal.Task;
    }

    /// <summary>Runs one step of the node, and sends the resulting calls.</summary>
    /// <exception cref="RpcException">The server is suspended.</exception>
    public T RunStep<T>(Func<RaftLabNode, Instant, T> step)
    {
        T result;
        IReadOnlyList<OutgoingPeerCall> calls;
        lock (_lock)
        {
            if (_node is null || ElapsedSinceStart < _suspendedUntil)
            {
                SetTimer(); // The timer may have fired slightly early.
                throw new RpcException(
                    new Status(StatusCode.Unavailable, "The server is currently suspended. Try again later.")
                );
            }

            try
            {
                result = step(_node, NowExcludingSuspensions);
            }
            catch (RaftInvariantException failure)
            {
                _node = null;
                _stopOrFailureSignal.TrySetException(
                    new CommandException($"A Raft invariant is broken: {failure.Message} Restart all servers.")
                );
                throw new RpcException(new Status(StatusCode.Unavailable, "The server ends."));
            }

            calls = _node.DrainOutgoingCalls();
            SetTimer();
        }

        foreach (var call in calls)
        {
            _ = CallPeerAndHandleResponseAsync(call);
        }

        return result;
    }

    /// <summary>Returns the leader, and prints it to the console.</summary>
    public RaftServerConfig? GetAndPrintLeaderOrVotedFor() =>
        RunStep(
            (node, _) =>
            {
                _print("Command from client: getleader");
                _print($"{node.LeaderOrVotedForServer?.ToString() ?? "None"}");
                return node.LeaderOrVotedForServer;
            }
        );

    /// <summary>Suspends all communication and stops the node's clock for the given time.</summary>
    public void Suspend(float seconds) =>
        RunStep(
            (_, _) =>
            {
                if (seconds is not (>= 0 and <= MaxSuspendSeconds))
                {
                    throw new RpcException(
                        new Status(
                            StatusCode.InvalidArgument,
                            "The suspension period must be from 0 to " + $"{MaxSuspendSeconds} seconds."
                        )
                    );
                }

                _print($"Command from client: suspend {seconds}");
                _print($"Sleeping for {seconds} seconds");
                var period = TimeSpan.FromSeconds(seconds);
                (_totalSuspendedTime, _suspendedUntil) = (_totalSuspendedTime + period, ElapsedSinceStart + period);
                return seconds;
            }
        );

    /// <summary>
    /// Sets a value through the leader. Returns false if the write is not committed in time. It may still be committed
    /// later.
    /// </summary>
    public async Task<SetValResponse> SetValueAsync(SetValRequest request)
    {
        if (request.Key == RaftMessageMapper.NoOpKey)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, "The key must not be empty."));
        }

        if (request.Key.Length + request.Value.Length > MaxKeyPlusValueLength)
        {
            throw new RpcException(
                new Status(
                    StatusCode.InvalidArgument,
                    $"The key and value together must not exceed {MaxKeyPlusValueLength} characters."
                )
            );
        }

        var (leader, commitTask) = RunStep(
            (node, _) => (node.LeaderId, node.SetValueAsync(request.Key, request.Value))
        );
        try
        {
            return leader.IsNone || leader == _selfId
                ? new SetValResponse { Success = await commitTask.WaitAsync(WriteCommitTimeout) }
                : await ForwardToLeaderAsync(leader, request);
        }
        catch (Exception failure) when (failure is TimeoutException or RpcException)
        {
            return new SetValResponse();
        }
    }

    /// <summary>Reads a committed value from this server.</summary>
    public GetValResponse GetValue(GetValRequest request) =>
        RunStep(
            (node, _) =>
                node.KeyValueStore.TryGetValue(request.Key, out var value)
                    ? new GetValResponse { Success = true, Value = value }
                    : new GetValResponse { Value = "None" }
        );

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _node = null; // Prevents further output, calls and responses.
        }

        await _tickTimer.DisposeAsync();
        await _kestrelHost.DisposeAsync();
        _peerChannels.ForEach(channel => channel.Dispose());
    }

    private RaftService.RaftServiceClient CreatePeerClient(MemberId server) => new(_peerChannels[server.Value - 1]);

    /// <summary>
    /// Forwards a write to the leader through <c>ClientService</c>. The leader may run the original course project's
    /// code, which accepts writes only on that service.
    /// </summary>
    private async Task<SetValResponse> ForwardToLeaderAsync(MemberId leader, SetValRequest request)
    {
        var client = new ClientService.ClientServiceClient(_peerChannels[leader.Value - 1]);
        return await client.SetValAsync(request, deadline: DateTime.UtcNow + WriteCommitTimeout);
    }

    private void SetTimer()
    {
        if (_node is not null)
        {
            _tickTimer.Change(
                TimeSpan.FromMilliseconds(
                    Math.Max(0, Math.Ceiling((_node.NextTickAt - NowExcludingSuspensions).TotalMilliseconds))
                ),
                Timeout.InfiniteTimeSpan
            );
        }
    }

    private void OnTimer()
    {
        try
        {
            RunStep(
                (node, now) =>
                {
                    node.Tick(now);
                    return now;
                }
            );
        }
        catch (RpcException)
        {
            // RunStep throws while the server is suspended or stopping. The node must not run then, so the tick is
            // skipped.
        }
    }

    private async Task CallPeerAndHandleResponseAsync(OutgoingPeerCall call)
    {
        try
        {
            var (client, deadline) = (CreatePeerClient(call.To), DateTime.UtcNow + PeerCallTimeout);
            var response = call.GrpcRequest is RequestVoteRequest vote
                ? call.ConvertResponseToRaftMessage(await client.RequestVoteAsync(vote, deadline: deadline))
                : call.ConvertResponseToRaftMessage(
                    await client.AppendEntriesAsync((AppendEntriesRequest)call.GrpcRequest, deadline: deadline)
                );
            RunStep((node, now) => node.Receive(call.To, response, now));
        }
        catch (RpcException)
        {
            // A server is suspended, or the peer is down or slow. The next heartbeat or election retries.
        }
    }
}
