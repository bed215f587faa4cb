using Ordo.Client;
using Ordo.Olympics.Core;

namespace Ordo.Olympics.Api;

/// <summary>Reads and updates the replicated list of servers, and sends this server's heartbeats.</summary>
internal sealed class ServerRegistry(IReplica<ReplicatedServerRegistry> replica, ServerEntry self)
{
    private const int ClusterContactTimeoutMs = 3000;

    private long _lastOwnHeartbeatAtMs = Environment.TickCount64;

    public string SelfAddress => self.Address;

    /// <summary>The live front ends and the database server, in ring order.</summary>
    public IReadOnlyList<ServerEntry> ElectionRingServers => Read(state => state.Ring.ToList());

    public IReadOnlyList<ServerEntry> LiveFrontEnds =>
        [.. ElectionRingServers.Where(server => server.Tier == ServerTier.FrontEnd)];

    /// <summary>Whether the cluster has committed a heartbeat of this server in the last three seconds.</summary>
    public bool IsCurrent =>
        Environment.TickCount64 - Volatile.Read(ref _lastOwnHeartbeatAtMs) < ClusterContactTimeoutMs;

    public T Read<T>(Func<RegistryState, T> read) => replica.Read(read);

    /// <inheritdoc cref="RegistryState.Apply"/>
    /// <exception cref="OrdoException">The cluster does not answer in time.</exception>
    public Task<string?> SubmitChangeAsync(RegistryChange change) => replica.SubmitAsync(change);

    /// <summary>Sends a heartbeat and reports unresponsive servers every second, until canceled.</summary>
    /// <param name="offset">Returns this server's current offset from the system clock, in seconds.</param>
    /// <exception cref="OrdoException">The cluster does not answer in time.</exception>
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
