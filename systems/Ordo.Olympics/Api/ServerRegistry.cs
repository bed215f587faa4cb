using Ordo.Client;
using Ordo.Olympics.Core;

namespace Ordo.Olympics.Api;

/// <summary>A server's way to the list of all: it says every second that it is there, and hears who is.</summary>
internal sealed class ServerRegistry(IReplica<ReplicatedServerRegistry> replica, ServerEntry self)
{
    private const int ClusterContactTimeoutMs = 3000;

    private long _lastOwnHeartbeatAtMs = Environment.TickCount64;

    public string SelfAddress => self.Address;

    /// <summary>All that elect a leader, in the order of their ring.</summary>
    public IReadOnlyList<ServerEntry> ElectionRingServers => Read(state => state.Ring.ToList());

    public IReadOnlyList<ServerEntry> LiveFrontEnds =>
        [.. ElectionRingServers.Where(server => server.Tier == ServerTier.FrontEnd)];

    /// <summary>Whether the cluster has answered in the last seconds.</summary>
    public bool IsCurrent =>
        Environment.TickCount64 - Volatile.Read(ref _lastOwnHeartbeatAtMs) < ClusterContactTimeoutMs;

    public T Read<T>(Func<RegistryState, T> read) => replica.Read(read);

    /// <inheritdoc cref="RegistryState.Apply"/>
    /// <exception cref="OrdoException">The cluster does not answer in time.</exception>
    public Task<string?> SubmitChangeAsync(RegistryChange change) => replica.SubmitAsync(change);

    /// <summary>Takes part until told to stop.</summary>
    /// <param name="offset">How far the clock is from the system's now.</param>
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
