using System.Net;

namespace Ordo.Transfer.Relay;

internal sealed class RelayThread : IDisposable
{
    private readonly LossyUdpRelay _relay;
    private readonly Thread _thread;

    public RelayThread(RelayOptions options)
    {
        _relay = new LossyUdpRelay(options);
        _thread = new Thread(_relay.Run) { IsBackground = true };
        _thread.Start();
    }

    public IPEndPoint LocalEndPoint => _relay.LocalEndPoint;

    public long DroppedCount => _relay.DroppedCount;

    public void Dispose()
    {
        _relay.Stop();
        _thread.Join();
        _relay.Dispose();
    }
}
