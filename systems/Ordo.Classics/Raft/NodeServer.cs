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
/// A server with its port: a lock owns the machine, a timer wakes it, and the calls to others run beside it.
/// </summary>
internal sealed class NodeServer : IAsyncDisposable
{
    /// <summary>Some elections: a later answer is of no use.</summary>
    private static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan SetTimeout = TimeSpan.FromSeconds(5);

    private const int MaxMessageBytes = 4 * 1024 * 1024;

    /// <summary>The longest key with its value: in UTF-8 it fits a message.</summary>
    private const int MaxSetChars = 1024 * 1024;

    private const float MaxSuspendSeconds = 24 * 60 * 60;

    private readonly RaftConfig _config;
    private readonly MemberId _self;
    private readonly Action<string> _print;
    private readonly ServerPorts _port = new();
    private readonly List<GrpcChannel> _channels;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private readonly Timer _timer;
    private readonly long _start = Stopwatch.GetTimestamp();

    // The machine's clock stands still while the server is suspended: it is behind the real one by all these times.
    private TimeSpan _suspended;
    private TimeSpan _suspendedUntil;
    private NodeMachine? _machine; // While the port listens.

    public NodeServer(RaftConfig config, MemberId self, Action<string> print)
    {
        (_config, _self, _print) = (config, self, print);
        _timer = new Timer(_ => Wake());
        _channels = [.. config.Members.Select(member => ServerChannel.To(config[member].Address.ToUri()))];
        var address = config[self].Address;
        _port.ListenGrpc(ServerPorts.Resolve(address), $"{address}");
        _port.Add(new RaftFace(this), MaxMessageBytes);
        _port.Add(new ClientFace(this), MaxMessageBytes);
        _port.Add(new LowercaseFace(this), MaxMessageBytes);
    }

    public RaftServer Self => _config[_self];

    private TimeSpan Elapsed => Stopwatch.GetElapsedTime(_start);

    private Instant Now => default(Instant) + (Elapsed - _suspended);

    /// <summary>Serves until told to stop.</summary>
    /// <exception cref="CommandException">
    /// The port cannot be listened on, or a Raft invariant is broken.
    /// </exception>
    public async Task RunAsync(CancellationToken stop)
    {
        await _port.StartAsync(stop);

        // The first call of a process takes as long as some elections: it is one to itself, refused while there is no
        // machine.
        await CallAsync(
            RaftWire.Call(_self, new VoteRequest(default, default, default, Transfer: false), Self.Id, _ => default)!
        );
        lock (_gate)
        {
            _print($"The server starts at {Self.Address}");
            _machine = new NodeMachine(_config, _self, _print, ErrorLine.Tell, (ulong)Random.Shared.NextInt64(), Now);
            SetTimer();
        }

        using var stopping = stop.Register(() => _ended.TrySetResult());
        await _ended.Task;
    }

    /// <summary>Has a turn of the machine, and makes the calls that come of it.</summary>
    /// <exception cref="RpcException">The server is suspended.</exception>
    public T Do<T>(Func<NodeMachine, Instant, T> turn)
    {
        T result;
        IReadOnlyList<PeerCall> calls;
        lock (_gate)
        {
            if (_machine is null || Elapsed < _suspendedUntil)
            {
                SetTimer(); // It may have rung a little early.
                throw new RpcException(
                    new Status(StatusCode.Unavailable, "The server is currently suspended. Try again later.")
                );
            }

            try
            {
                result = turn(_machine, Now);
            }
            catch (OrderInvariantException failure)
            {
                _machine = null;
                _ended.TrySetException(
                    new CommandException($"A Raft invariant is broken: {failure.Message} Restart all servers.")
                );
                throw new RpcException(new Status(StatusCode.Unavailable, "The server ends."));
            }

            calls = _machine.TakeCalls();
            SetTimer();
        }

        foreach (var call in calls)
        {
            _ = CallAsync(call);
        }

        return result;
    }

    /// <summary>Tells who leads, on the console too.</summary>
    public RaftServer? GetLeader() =>
        Do(
            (machine, _) =>
            {
                _print("Command from client: getleader");
                _print($"{machine.LeaderToTell?.ToString() ?? "None"}");
                return machine.LeaderToTell;
            }
        );

    /// <summary>Hears and says nothing for a while, in which no time passes for the machine.</summary>
    public void Suspend(float seconds) =>
        Do(
            (_, _) =>
            {
                if (seconds is not (>= 0 and <= MaxSuspendSeconds))
                {
                    throw new RpcException(
                        new Status(StatusCode.InvalidArgument, $"A server sleeps for 0 to {MaxSuspendSeconds} seconds.")
                    );
                }

                _print($"Command from client: suspend {seconds}");
                _print($"Sleeping for {seconds} seconds");
                var period = TimeSpan.FromSeconds(seconds);
                (_suspended, _suspendedUntil) = (_suspended + period, Elapsed + period);
                return seconds;
            }
        );

    /// <summary>
    /// Sets a value through the leader; false when it is not committed within the time for it, though it may be later.
    /// </summary>
    public async Task<SetValResponse> SetAsync(SetValRequest request)
    {
        if (request.Key == RaftWire.NoOpKey)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, "The key must not be empty."));
        }

        if (request.Key.Length + request.Value.Length > MaxSetChars)
        {
            throw new RpcException(
                new Status(StatusCode.InvalidArgument, $"A key has at most {MaxSetChars} characters with its value.")
            );
        }

        var (leader, isSet) = Do((machine, _) => (machine.Leader, machine.SetAsync(request.Key, request.Value)));
        try
        {
            return leader.IsNone || leader == _self
                ? new SetValResponse { Success = await isSet.WaitAsync(SetTimeout) }
                : await ForwardAsync(leader, request);
        }
        catch (Exception failure) when (failure is TimeoutException or RpcException)
        {
            return new SetValResponse();
        }
    }

    /// <summary>What is committed here.</summary>
    public GetValResponse Get(GetValRequest request) =>
        Do(
            (machine, _) =>
                machine.Values.TryGetValue(request.Key, out var value)
                    ? new GetValResponse { Success = true, Value = value }
                    : new GetValResponse { Value = "None" }
        );

    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _machine = null; // From here on nothing is told, asked or answered.
        }

        await _timer.DisposeAsync();
        await _port.DisposeAsync();
        _channels.ForEach(channel => channel.Dispose());
    }

    private RaftService.RaftServiceClient ClientOf(MemberId server) => new(_channels[server.Value - 1]);

    /// <summary>Forwards a write on <c>ClientService</c>, because a foreign leader accepts it only there.</summary>
    private async Task<SetValResponse> ForwardAsync(MemberId leader, SetValRequest request)
    {
        var client = new ClientService.ClientServiceClient(_channels[leader.Value - 1]);
        return await client.SetValAsync(request, deadline: DateTime.UtcNow + SetTimeout);
    }

    private void SetTimer()
    {
        if (_machine is not null)
        {
            _timer.Change(
                TimeSpan.FromMilliseconds(Math.Max(0, Math.Ceiling((_machine.NextTimer - Now).TotalMilliseconds))),
                Timeout.InfiniteTimeSpan
            );
        }
    }

    private void Wake()
    {
        try
        {
            Do(
                (machine, now) =>
                {
                    machine.Tick(now);
                    return now;
                }
            );
        }
        catch (RpcException)
        {
            // It is suspended, or ends.
        }
    }

    private async Task CallAsync(PeerCall call)
    {
        try
        {
            var (client, deadline) = (ClientOf(call.To), DateTime.UtcNow + PeerTimeout);
            var answer = call.Request is RequestVoteRequest vote
                ? call.Read(await client.RequestVoteAsync(vote, deadline: deadline))
                : call.Read(await client.AppendEntriesAsync((AppendEntriesRequest)call.Request, deadline: deadline));
            Do((machine, now) => machine.Receive(call.To, answer, now));
        }
        catch (RpcException)
        {
            // One of the two is suspended, or the other is dead or slow: the next heartbeat or election asks again.
        }
    }
}
