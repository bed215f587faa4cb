using System.Diagnostics.Metrics;
using Ordo.Client;

namespace Ordo.Cli.Sequences;

/// <summary>Tracks which member this process is connected to, using the metrics of the client library.</summary>
internal sealed class ConnectionMonitor : IDisposable
{
    private readonly MeterListener _listener = new();
    private volatile string? _currentMemberAddress;
    private int _connectionCount;

    /// <summary>Starts listening. Create the monitor before the clients that it should observe.</summary>
    public ConnectionMonitor()
    {
        _listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (instrument.Meter.Name == OrdoClientTelemetry.Name && instrument.Name == "ordo.client.connections")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((_, _, tags, _) => OnConnected(tags));
        _listener.Start();
    }

    /// <summary>The host and port of the latest connection, or null before the first one.</summary>
    public string? CurrentMemberAddress => _currentMemberAddress;

    /// <summary>The number of connections that were opened after the first one.</summary>
    public int ReconnectCount => Math.Max(0, Volatile.Read(ref _connectionCount) - 1);

    public void Dispose() => _listener.Dispose();

    private void OnConnected(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        Interlocked.Increment(ref _connectionCount);
        foreach (var (name, value) in tags)
        {
            if (name == "member" && Uri.TryCreate(value as string, UriKind.Absolute, out var address))
            {
                _currentMemberAddress = address.Authority;
            }
        }
    }
}
