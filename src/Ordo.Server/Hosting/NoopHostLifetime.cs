using Microsoft.Extensions.Hosting;

namespace Ordo.Server;

/// <summary>
/// A host lifetime that does not handle signals such as Ctrl-C. One process may run several web hosts, so the
/// executable handles signals for all of them.
/// </summary>
internal sealed class NoopHostLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
