using System.Net;
using Ordo.CommandLine;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>The options that all servers of a cluster share.</summary>
internal sealed record IdServerOptions(
    PrimaryBackupConfig Config,
    IdClusterDataDirectory DataDirectory,
    OrderingProtocol Protocol,
    TimeSpan FailureTimeout
);

/// <summary>Hosts one server. It connects the node to its journal, its two ports and the other servers.</summary>
internal sealed class IdServer
{
    public const string GetIdMethodName = "get_id";

    /// <summary>
    /// Each start of the server picks a random number below this bound, and request IDs count up from there. The bound
    /// is half of the highest valid request ID, which leaves room to count.
    /// </summary>
    private const long MaxIncarnation = long.MaxValue / 2;

    private readonly IdServerNodeSettings _settings;
    private readonly PrimaryBackupConfig _config;
    private readonly ServerLogger _logger;
    private readonly PeerListener _peerListener;
    private readonly Dictionary<int, PeerLink> _peerLinks;
    private readonly NodeEventLoop<Message> _loop;

    private IdServer(
        int number,
        IdServerOptions options,
        Journal journal,
        PersistedServerState? state,
        ServerLogger log
    )
    {
        _config = options.Config;
        _logger = log;
        var incarnation = Random.Shared.NextInt64(MaxIncarnation);
        _settings = new IdServerNodeSettings(number, _config.ServerCount, options.FailureTimeout, incarnation);
        var handshake = new PeerHandshake(options.Protocol, _settings);
        _peerLinks = _settings.PeerNumbers.ToDictionary(
            peer => peer,
            peer => new PeerLink(peer, _config.GetPeerEndPoint(peer), handshake, _settings, log)
        );
        _loop = new NodeEventLoop<Message>(
            IdServerNodeFactory.Create(options.Protocol, _settings, state),
            journal,
            SendToPeer,
            log.Info
        );
        _peerListener = new PeerListener(number, _config, handshake, _loop, log);
    }

    /// <summary>Runs a server until the caller stops it.</summary>
    /// <exception cref="CommandException">A port or the data directory cannot be used.</exception>
    public static async Task RunAsync(int number, IdServerOptions options, ServerLogger log, CancellationToken stop)
    {
        try
        {
            using var journal = options.DataDirectory.OpenServerJournal(
                number,
                options.Protocol,
                options.Config.ServerCount,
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
        var number = _settings.ServerNumber;
        var clientAddress = new IPEndPoint(_config.ListenAddress, _config.GetClientPort(number));
        await using var peerPort = await _peerListener.ListenAsync(stop);
        await using var clientPort = await XmlRpcServer.ListenAsync(clientAddress, OnClientCallAsync, stop);
        _logger.Info($"SERVER {number} CAN HANDLE CLIENT REQUESTS ON {_config.Host}:{clientAddress.Port}");

        List<Func<CancellationToken, Task>> loops = [_loop.RunAsync];
        foreach (var link in _peerLinks.Values)
        {
            loops.Add(cancellation => link.RunAsync(_loop, cancellation));
        }

        await TaskGroup.RunUntilAnyEndsAsync(loops, stop);
    }

    private async Task<object?> OnClientCallAsync(XmlRpcCall call, CancellationToken cancellation)
    {
        if (call.Method != GetIdMethodName)
        {
            throw XmlRpcFaultException.ForUnsupportedMethod(call.Method);
        }

        var response = await _loop.SubmitRequestAsync(new GetIdRequest(), cancellation);
        return response is IdIssuedResponse issued
            ? issued.Id
            : throw new XmlRpcFaultException(((UnavailableResponse)response).Reason);
    }

    private void SendToPeer(Address to, Message message) => _peerLinks[(int)to.Number].Send(message);
}
