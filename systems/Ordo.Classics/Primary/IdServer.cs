using System.Collections.Concurrent;
using System.Net;
using Ordo.Classics.Hosting;
using Ordo.Classics.Machine;
using Ordo.Classics.Machine.Primary;
using Ordo.CommandLine;

namespace Ordo.Classics.Primary;

/// <summary>The options that all servers of a cluster share.</summary>
internal sealed record ServerOptions(
    PrimaryConfig Config,
    DataDirectory Data,
    Protocol Protocol,
    TimeSpan FailureTimeout
);

/// <summary>Hosts one server. It connects the node to its journal, its two ports and the other servers.</summary>
internal sealed class IdServer
{
    public const string GetIdMethod = "get_id";

    /// <summary>Request IDs count up from the incarnation, and must stay below the limit of the protocol.</summary>
    private const long MaxIncarnation = JumpLimiter.MaxNumber / 2;

    private readonly NodeSettings _settings;
    private readonly PrimaryConfig _config;
    private readonly ServerLog _log;
    private readonly PeerProtocol _peerProtocol;
    private readonly Dictionary<int, PeerLink> _links;
    private readonly NodeLoop<Message> _loop;

    /// <summary>The calls of <c>get_id</c> in progress. The port's connection limit bounds their number.</summary>
    private readonly ConcurrentDictionary<long, TaskCompletionSource<Message>> _calls = new();

    private long _callCount;

    private IdServer(int number, ServerOptions options, Journal journal, ServerState? state, ServerLog log)
    {
        _config = options.Config;
        _log = log;
        var incarnation = Random.Shared.NextInt64(MaxIncarnation);
        _settings = new NodeSettings(number, _config.Servers, options.FailureTimeout, incarnation);
        _peerProtocol = new PeerProtocol(options.Protocol, _settings);
        _links = _settings.Peers.ToDictionary(
            peer => peer,
            peer => new PeerLink(peer, _config.InternalUriOf(peer), _peerProtocol, _settings, log)
        );
        _loop = new NodeLoop<Message>(Nodes.Create(options.Protocol, _settings, state), journal, Send, log.Info);
    }

    /// <summary>Runs a server until it is canceled.</summary>
    /// <exception cref="CommandException">A port or the data directory cannot be used.</exception>
    public static async Task RunAsync(int number, ServerOptions options, ServerLog log, CancellationToken stop)
    {
        try
        {
            using var journal = options.Data.OpenServer(
                number,
                options.Protocol,
                options.Config.Servers,
                out var state
            );
            await new IdServer(number, options, journal, state, log).ServeAsync(stop);
        }
        catch (CommandException)
        {
            log.Error($"Error in server {number}");
            throw;
        }
    }

    private async Task ServeAsync(CancellationToken stop)
    {
        var number = _settings.Number;
        var internalAddress = new IPEndPoint(_config.Host, _config.InternalPortOf(number));
        var clientAddress = new IPEndPoint(_config.Host, _config.ClientPortOf(number));
        await using var internalPort = await XmlRpcPort.ListenAsync(
            internalAddress,
            OnPeerCallAsync,
            stop,
            XmlRpc.MaxBodyBytes
        );
        await using var clientPort = await XmlRpcPort.ListenAsync(clientAddress, OnClientCallAsync, stop);
        _log.Info($"SERVER {number} CAN HANDLE CLIENT REQUESTS ON {_config.Address}:{clientAddress.Port}");

        // If one of the tasks fails, the others are canceled and its exception is thrown.
        List<Func<CancellationToken, Task>> tasks = [_loop.RunAsync];
        foreach (var link in _links.Values)
        {
            tasks.Add(cancellation => link.RunAsync(_loop, cancellation));
        }

        await Parallel.ForEachAsync(
            tasks,
            new ParallelOptions { CancellationToken = stop, MaxDegreeOfParallelism = tasks.Count },
            async (run, cancellation) => await run(cancellation)
        );
    }

    private async Task<object?> OnClientCallAsync(XmlRpcCall call, CancellationToken cancellation)
    {
        if (call.Method != GetIdMethod)
        {
            throw XmlRpcFaultException.NotSupported(call.Method);
        }

        var number = Interlocked.Increment(ref _callCount);
        var completion = new TaskCompletionSource<Message>(TaskCreationOptions.RunContinuationsAsynchronously);
        _calls[number] = completion;
        try
        {
            await _loop.ReceiveAsync(Address.Client(number), new GetId(), cancellation);
            var response = await completion.Task.WaitAsync(cancellation);
            return response is IdIssued issued
                ? issued.Id
                : throw new XmlRpcFaultException(((Unavailable)response).Reason);
        }
        finally
        {
            _calls.TryRemove(number, out _);
        }
    }

    private async Task<object?> OnPeerCallAsync(XmlRpcCall call, CancellationToken cancellation)
    {
        var (messages, result) = _peerProtocol.Decode(call);
        foreach (var (sender, message) in messages)
        {
            if (message is ForeignUpdateId && _links.GetValueOrDefault(sender) is not { IsForeign: true })
            {
                throw new XmlRpcFaultException(
                    $"Server {_settings.Number} accepts update_id only when it knows that server 1 is foreign."
                );
            }

            await _loop.ReceiveAsync(Address.Node(sender), message, cancellation);
        }

        return result;
    }

    private void Send(Address to, Message message)
    {
        if (!to.IsClient)
        {
            _links[(int)to.Number].Send(message);
        }
        else if (_calls.TryGetValue(to.Number, out var completion))
        {
            completion.TrySetResult(message);
        }
    }
}
