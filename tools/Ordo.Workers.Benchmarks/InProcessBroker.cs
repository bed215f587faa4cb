using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Benchmarks;

/// <summary>Runs the production broker in this process on free loopback ports.</summary>
internal sealed class InProcessBroker : IDisposable
{
    private readonly BrokerHost _broker;
    private readonly Thread _brokerThread;

    /// <summary>Starts the broker.</summary>
    /// <param name="print">Receives the broker's console output.</param>
    public InProcessBroker(Action<string> print)
    {
        _broker = new BrokerHost(
            new BrokerEndpoints("127.0.0.1", 0, 0, 0, 0),
            echoAll: false,
            print,
            TimeProvider.System
        );
        _brokerThread = new Thread(_broker.Run) { IsBackground = true, Name = "broker" };
        _brokerThread.Start();
    }

    /// <summary>The endpoint that accepts client requests.</summary>
    public string ClientInputEndpoint => _broker.ClientRequestEndpoint;

    /// <inheritdoc/>
    public void Dispose()
    {
        _broker.Stop();
        _brokerThread.Join();
        _broker.Dispose();
    }
}
