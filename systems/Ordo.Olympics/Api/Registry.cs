using Ordo.Client;
using Ordo.Olympics.Core;

namespace Ordo.Olympics.Api;

/// <summary>A server's way to the list of all: it says every second that it is there, and hears who is.</summary>
internal sealed class Registry(IReplica<SharedServers> servers, ServerEntry self)
{
    private const int CurrentForMs = 3000;

    private long _answeredMs = Environment.TickCount64;

    public string Self => self.Address;

    /// <summary>All that elect a leader, in the order of their ring.</summary>
    public IReadOnlyList<ServerEntry> Ring => Read(all => all.Ring.ToList());

    public IReadOnlyList<ServerEntry> FrontEnds => [.. Ring.Where(server => server.Tier == Tier.FrontEnd)];

    /// <summary>Whether the cluster has answered in the last seconds.</summary>
    public bool IsCurrent => Environment.TickCount64 - Volatile.Read(ref _answeredMs) < CurrentForMs;

    public T Read<T>(Func<Servers, T> read) => servers.Read(read);

    /// <inheritdoc cref="Servers.Apply"/>
    /// <exception cref="OrdoException">The cluster does not answer in time.</exception>
    public Task<string?> SubmitAsync(ServerChange change) => servers.SubmitAsync(change);

    /// <summary>Takes part until told to stop.</summary>
    /// <param name="offset">How far the clock is from the system's now.</param>
    /// <exception cref="OrdoException">The cluster does not answer in time.</exception>
    public async Task RunAsync(Func<double> offset, CancellationToken stop)
    {
        var watch = new Watch();
        using var seconds = new PeriodicTimer(TimeSpan.FromSeconds(1));
        do
        {
            await SubmitAsync(new ServerChange.Beat(self with { Offset = offset() }));
            Volatile.Write(ref _answeredMs, Environment.TickCount64);
            foreach (var change in Read(watch.Tick))
            {
                await SubmitAsync(change);
            }
        } while (await seconds.WaitForNextTickAsync(stop));
    }
}
