using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Labs.Broker.Core;
using Ordo.Systems.Labs.Broker.ZeroMq;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Broker;

/// <summary>The host and the four ports on which a broker listens.</summary>
internal sealed record BrokerEndpoints(
    string Host,
    int PortFromClients,
    int PortToClients,
    int PortToWorkers,
    int PortFromWorkers
);

/// <summary>Connects a <see cref="MessageRouter"/> to its four sockets, on one event loop.</summary>
internal sealed class BrokerHost : IDisposable
{
    private readonly ZmqEventLoop _loop;
    private readonly Action<string> _print;
    private readonly RejectionLog _rejections;
    private readonly List<ZmqSocket> _sockets = [];
    private readonly ZmqSocket _clientRequestSocket;
    private readonly ZmqSocket _clientPublisherSocket;
    private readonly ZmqSocket _workerPublisherSocket;

    /// <summary>Listens on the four ports.</summary>
    /// <param name="ports">The host and the ports to listen on.</param>
    /// <param name="print">Receives console output. It must not block.</param>
    /// <exception cref="CommandException">A port cannot be listened on.</exception>
    public BrokerHost(BrokerEndpoints ports, Action<string> print, TimeProvider time)
    {
        _loop = new ZmqEventLoop(time);
        _print = print;
        _rejections = new RejectionLog(print, time);
        try
        {
            // Clients see this ROUTER as a REP socket. Unlike REP, it does not require a reply to every message.
            _clientRequestSocket = CreateBoundSocket(ZmqSocketType.Router, ports.Host, ports.PortFromClients);
            _clientPublisherSocket = CreatePublisher("client", ports.Host, ports.PortToClients);
            _workerPublisherSocket = CreatePublisher("worker", ports.Host, ports.PortToWorkers);
            var workerOutputSocket = CreateBoundSocket(ZmqSocketType.Subscriber, ports.Host, ports.PortFromWorkers);
            workerOutputSocket.Subscribe([]);
            _loop.AddSocket(_clientRequestSocket, message =>
                ExecuteEffects(MessageRouter.HandleClientMessage(message))
            );
            _loop.AddSocket(workerOutputSocket, message => ExecuteEffects(MessageRouter.HandleWorkerMessage(message)));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Runs until <see cref="Stop"/>.</summary>
    public void Run() => _loop.Run(static () => { }, static () => Instant.DistantFuture);

    /// <summary>Requests that the broker stop. This method is thread-safe.</summary>
    public void Stop() => _loop.Stop();

    public void Dispose()
    {
        _sockets.ForEach(socket => socket.Dispose());
        _loop.Dispose();
    }

    /// <summary>
    /// Creates a socket that peers see as PUB, and that prints each subscription. A peer misses all messages that are
    /// published before that line.
    /// </summary>
    private ZmqSocket CreatePublisher(string peerRole, string host, int port)
    {
        var socket = CreateBoundSocket(ZmqSocketType.XPublisher, host, port);
        socket.SetOption(ZmqSocketOption.ReportAllSubscriptions, 1);
        _loop.AddSocket(socket, message => PrintSubscription(peerRole, message));
        return socket;
    }

    /// <summary>Handles an XPUB notification, whose first byte is 1 for subscribe and 0 for unsubscribe.</summary>
    private void PrintSubscription(string peerRole, byte[][] message)
    {
        if (message is [[1, .. var prefix]])
        {
            var topic = prefix.Length == 0 ? "all lines" : MessageText.FormatAsPythonBytes(prefix);
            _print($"A {peerRole} subscribed to {topic}.");
        }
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
            case BrokerEffect.Reject(var reason):
                _rejections.Report("Dropped a message.", reason);
                break;
            case BrokerEffect.PrintLine(var line):
                _print(line);
                break;
        }
    }
}
