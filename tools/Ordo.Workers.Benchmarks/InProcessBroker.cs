using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Benchmarks;

/// <summary>
/// The broker as the verb runs it, on free ports of this machine and with a console that nobody reads.
/// </summary>
internal sealed class InProcessBroker : IDisposable
{
    private readonly BrokerHost _broker;
    private readonly Thread _brokerThread;

    /// <summary>Starts it.</summary>
    /// <param name="print">Takes the lines of its console.</param>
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

    /// <summary>Where it takes lines.</summary>
    public string ClientInputEndpoint => _broker.ClientRequestEndpoint;

    /// <inheritdoc/>
    public void Dispose()
    {
        _broker.Stop();
        _brokerThread.Join();
        _broker.Dispose();
    }
}
