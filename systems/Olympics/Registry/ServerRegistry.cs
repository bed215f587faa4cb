using Ordo.Systems.Olympics.Core;

namespace Ordo.Systems.Olympics.Registry;

/// <summary>Reads and updates the registry, and sends this server's heartbeats.</summary>
internal sealed class ServerRegistry(IRegistryStore store, ServerEntry self)
{
    private const int ContactTimeoutMs = 3000;

    private long _lastOwnHeartbeatAtMs = Environment.TickCount64;

    public string SelfAddress => self.Address;

    /// <summary>The live front ends and the database server, in ring order.</summary>
    public IReadOnlyList<ServerEntry> ElectionRingServers => Read(state => state.Ring.ToList());

    public IReadOnlyList<ServerEntry> LiveFrontEnds =>
        [.. ElectionRingServers.Where(server => server.Tier == ServerTier.FrontEnd)];

    /// <summary>Whether the registry has recorded a heartbeat of this server in the last three seconds.</summary>
    public bool IsCurrent => Environment.TickCount64 - Volatile.Read(ref _lastOwnHeartbeatAtMs) < ContactTimeoutMs;

    public T Read<T>(Func<RegistryState, T> read) => store.Read(read);

    /// <inheritdoc cref="RegistryState.Apply"/>
    public Task<string?> SubmitChangeAsync(RegistryChange change) => store.SubmitAsync(change);

    /// <inheritdoc cref="IRegistryStore.SyncAsync"/>
    public Task SyncAsync() => store.SyncAsync();

    /// <summary>Sends a heartbeat and reports unresponsive servers every second, until canceled.</summary>
    /// <param name="offset">Returns this server's current offset from the system clock, in seconds.</param>
    public async Task HeartbeatAndDetectFailuresAsync(Func<double> offset, CancellationToken stop)
    {
        var detector = new FailureDetector();
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        do
        {
            await SubmitChangeAsync(new RegistryChange.Heartbeat(self with { ClockOffset = offset() }));
            Volatile.Write(ref _lastOwnHeartbeatAtMs, Environment.TickCount64);
            foreach (var change in Read(detector.TickAndDetectTimeouts))
            {
                await SubmitChangeAsync(change);
            }
        } while (await timer.WaitForNextTickAsync(stop));
    }
}
