using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Workers.Core.Broker;

namespace Ordo.Workers.ZeroMq;

/// <summary>The host and the four ports on which a broker listens.</summary>
internal sealed record BrokerEndpoints(
    string Host,
    int PortFromClients,
    int PortToClients,
    int PortToWorkers,
    int PortFromWorkers
);

/// <summary>Connects a <see cref="Broker"/> to its four sockets, on one event loop.</summary>
internal sealed class BrokerHost : IDisposable
{
    private readonly ZmqEventLoop _loop;
    private readonly Broker _broker;
    private readonly Action<string> _print;
    private readonly List<ZmqSocket> _sockets = [];
    private readonly ZmqSocket _clientRequestSocket;
    private readonly ZmqSocket _clientPublisherSocket;
    private readonly ZmqSocket _workerPublisherSocket;

    /// <summary>Listens on the four ports.</summary>
    /// <param name="ports">The host and the ports to listen on. Port 0 selects a free port.</param>
    /// <param name="echoAll">Whether requests are also published to the clients.</param>
    /// <param name="print">Receives console output. It must not block.</param>
    /// <exception cref="CommandException">A port cannot be listened on.</exception>
    public BrokerHost(BrokerEndpoints ports, bool echoAll, Action<string> print, TimeProvider time)
    {
        _loop = new ZmqEventLoop(time);
        _print = print;

        _broker = new Broker(echoAll);
        try
        {
            // Clients see this ROUTER as a REP socket. Unlike REP, it does not require a reply to every message.
            _clientRequestSocket = CreateBoundSocket(ZmqSocketType.Router, ports.Host, ports.PortFromClients);
            ClientRequestEndpoint = _clientRequestSocket.GetBoundEndpoint();
            _clientPublisherSocket = CreateBoundSocket(ZmqSocketType.Publisher, ports.Host, ports.PortToClients);
            _workerPublisherSocket = CreateBoundSocket(ZmqSocketType.Publisher, ports.Host, ports.PortToWorkers);
            var workerOutputSocket = CreateBoundSocket(ZmqSocketType.Subscriber, ports.Host, ports.PortFromWorkers);
            workerOutputSocket.Subscribe([]);
            _loop.AddSocket(_clientRequestSocket, message => ExecuteEffects(_broker.HandleClientMessage(message)));
            _loop.AddSocket(workerOutputSocket, message => ExecuteEffects(Broker.HandleWorkerMessage(message)));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public string ClientRequestEndpoint { get; }

    /// <summary>Runs until <see cref="Stop"/>.</summary>
    public void Run() => _loop.Run(static () => { }, static () => Instant.DistantFuture);

    /// <summary>Requests that the broker stop. This method is thread-safe.</summary>
    public void Stop() => _loop.Stop();

    public void Dispose()
    {
        _sockets.ForEach(socket => socket.Dispose());
        _loop.Dispose();
    }

    private ZmqSocket CreateBoundSocket(ZmqSocketType type, string host, int port)
    {
        var socket = new ZmqSocket(_loop.Context, type);
        _sockets.Add(socket);
        try
        {
            socket.Bind(ZmqEndpoint.ForTcp(host, port));
            return socket;
        }
        catch (ZmqException failure)
        {
            throw new CommandException(
                $"The broker cannot listen on {host}:{port}: {failure.Reason}. Check --host, or choose another port."
            );
        }
    }

    private void ExecuteEffects(IEnumerable<BrokerEffect> effects)
    {
        foreach (var effect in effects)
        {
            ExecuteEffect(effect);
        }
    }

    private void ExecuteEffect(BrokerEffect effect)
    {
        switch (effect)
        {
            case BrokerEffect.ReplyToClient(var frames):
                _clientRequestSocket.TrySend(frames);
                break;
            case BrokerEffect.PublishToClients(var text):
                _clientPublisherSocket.TrySend(text);
                break;
            case BrokerEffect.PublishToWorkers(var line):
                _workerPublisherSocket.TrySend(line);
                break;
            case BrokerEffect.PrintLine(var line):
                _print(line);
                break;
        }
    }
}
