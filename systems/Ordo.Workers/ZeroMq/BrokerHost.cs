using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Workers.Core.Broker;

namespace Ordo.Workers.ZeroMq;

/// <summary>Where a broker listens.</summary>
internal sealed record BrokerPorts(
    string Host,
    int ClientInputs,
    int ClientOutputs,
    int WorkerInputs,
    int WorkerOutputs
);

/// <summary>The broker on its four ports: one loop that owns the sockets and the machine.</summary>
internal sealed class BrokerHost : IDisposable
{
    private readonly ZmqLoop _loop;
    private readonly Broker _broker;
    private readonly Action<string> _say;
    private readonly List<ZmqSocket> _sockets = [];
    private readonly ZmqSocket _clientInputs;
    private readonly ZmqSocket _clientOutputs;
    private readonly ZmqSocket _workerInputs;

    /// <summary>Listens on the four ports.</summary>
    /// <param name="ports">Where; port 0 is a free one.</param>
    /// <param name="echoesAll">Whether clients are shown the requests, too.</param>
    /// <param name="say">Takes the lines of the console; it must not wait.</param>
    /// <exception cref="CommandException">A port cannot be listened on.</exception>
    public BrokerHost(BrokerPorts ports, bool echoesAll, Action<string> say, TimeProvider time)
    {
        _loop = new ZmqLoop(time);
        _say = say;

        _broker = new Broker(echoesAll);
        try
        {
            // Like REP, this ROUTER answers one after the other; but it also hears of clients that send more than one
            // frame.
            _clientInputs = Bind(ZmqSocketKind.Router, ports.Host, ports.ClientInputs);
            ClientInputs = _clientInputs.LastEndpoint();
            _clientOutputs = Bind(ZmqSocketKind.Publish, ports.Host, ports.ClientOutputs);
            _workerInputs = Bind(ZmqSocketKind.Publish, ports.Host, ports.WorkerInputs);
            var workerOutputs = Bind(ZmqSocketKind.Subscribe, ports.Host, ports.WorkerOutputs);
            workerOutputs.Subscribe([]);
            _loop.Add(_clientInputs, message => Do(_broker.FromClient(message)));
            _loop.Add(workerOutputs, message => Do(Broker.FromPublisher(message)));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    public string ClientInputs { get; }

    /// <summary>Runs until <see cref="Stop"/>.</summary>
    public void Run() => _loop.Run(static () => { }, static () => Instant.Forever);

    /// <summary>Ends it soon. Any thread may.</summary>
    public void Stop() => _loop.Stop();

    public void Dispose()
    {
        _sockets.ForEach(socket => socket.Dispose());
        _loop.Dispose();
    }

    private ZmqSocket Bind(ZmqSocketKind kind, string host, int port)
    {
        var socket = new ZmqSocket(_loop.Context, kind);
        _sockets.Add(socket);
        try
        {
            socket.Bind(ZmqEndpoint.Tcp(host, port));
            return socket;
        }
        catch (ZmqException failure)
        {
            throw new CommandException(
                $"the broker cannot listen on {host}:{port}: {failure.Reason}. End what listens there, or take another port."
            );
        }
    }

    private void Do(IEnumerable<BrokerEffect> effects)
    {
        foreach (var effect in effects)
        {
            Do(effect);
        }
    }

    private void Do(BrokerEffect effect)
    {
        switch (effect)
        {
            case BrokerEffect.ToClient(var frames):
                _clientInputs.TrySend(frames);
                break;
            case BrokerEffect.ToClients(var text):
                _clientOutputs.TrySend(text);
                break;
            case BrokerEffect.ToWorkers(var line):
                _workerInputs.TrySend(line);
                break;
            case BrokerEffect.Say(var line):
                _say(line);
                break;
        }
    }
}
