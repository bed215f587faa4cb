using Microsoft.Extensions.Hosting;

namespace Ordo.Server;

/// <summary>Leaves signals to the executable, because one process may run several hosts.</summary>
internal sealed class NoopHostLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
