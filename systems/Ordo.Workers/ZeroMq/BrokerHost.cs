using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Workers.Core.Broker;

namespace Ordo.Workers.ZeroMq;

/// <summary>Where a broker listens.</summary>
internal sealed record BrokerEndpoints(
    string Host,
    int PortFromClients,
    int PortToClients,
    int PortToWorkers,
    int PortFromWorkers
);

/// <summary>The broker on its four ports: one loop that owns the sockets and the machine.</summary>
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
    /// <param name="ports">Where; port 0 is a free one.</param>
    /// <param name="echoAll">Whether clients are shown the requests, too.</param>
    /// <param name="print">Takes the lines of the console; it must not wait.</param>
    /// <exception cref="CommandException">A port cannot be listened on.</exception>
    public BrokerHost(BrokerEndpoints ports, bool echoAll, Action<string> print, TimeProvider time)
    {
        _loop = new ZmqEventLoop(time);
        _print = print;

        _broker = new Broker(echoAll);
        try
        {
            // Like REP, this ROUTER answers one after the other; but it also hears of clients that send more than one
            // frame.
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

    /// <summary>Ends it soon. Any thread may.</summary>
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
                $"the broker cannot listen on {host}:{port}: {failure.Reason}. End what listens there, or take another port."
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
