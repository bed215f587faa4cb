using System.Net;
using System.Text;
using Ordo.CommandLine;
using Ordo.Systems.PrimarySequencer.Core;
using Ordo.Systems.Shared.Hosting;
using Ordo.Systems.Shared.Peers;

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
    private readonly PeerOptions<Message> _peerOptions;
    private readonly PeerDialers<Message> _peers;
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
        _peerOptions = new PeerOptions<Message>(
            ProtocolName: $"primary servers={_config.ServerCount} protocol={options.Protocol}",
            number,
            PeerMessageCodec.Encode,
            body => PeerMessageCodec.Decode(body, _config.ServerCount),
            ReportError: error => log.Error($"Server {number}: {error}"),
            ForeignPeerAdvice: "The original servers cannot join this cluster. Use 'ordo systems primary server'."
        );
        _peers = new PeerDialers<Message>(
            _peerOptions,
            _settings.PeerNumbers.Select(peer => (peer, _config.GetPeerAddress(peer)))
        );
        _loop = new NodeEventLoop<Message>(
            IdServerNodeFactory.Create(options.Protocol, _settings, state),
            journal,
            _peers.Send,
            log.Info
        );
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
        var peerAddress = new IPEndPoint(_config.ListenAddress, _config.GetPeerPort(number));
        using var peerPort = new PeerListener<Message>(_peerOptions, peerAddress, _settings.PeerNumbers)
        {
            ForeignCallerResponse = CreateWrongPortResponse(clientAddress.Port),
        };
        await using var clientPort = await XmlRpcServer.ListenAsync(clientAddress, OnClientCallAsync, stop);
        _logger.Info($"SERVER {number} CAN HANDLE CLIENT REQUESTS ON {_config.Host}:{clientAddress.Port}");

        await TaskGroup.RunUntilAnyEndsAsync(
            [_loop.RunAsync, .. _peers.GetLoops(_loop), token => peerPort.RunAsync(_loop, token)],
            stop
        );
    }

    /// <summary>Returns an XML-RPC fault, which an original server or a misdirected client can display.</summary>
    private static byte[] CreateWrongPortResponse(int clientPort)
    {
        var reason =
            "This port accepts only Ordo servers. Servers of the original project cannot join the cluster. "
            + $"To request an ID, use port {clientPort}.";
        var body = XmlRpc.WriteFault(new XmlRpcFaultException(reason));
        var header = $"HTTP/1.0 200 OK\r\nContent-Type: {XmlRpc.ContentType}\r\nContent-Length: {body.Length}\r\n\r\n";
        return [.. Encoding.ASCII.GetBytes(header), .. body];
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
}
