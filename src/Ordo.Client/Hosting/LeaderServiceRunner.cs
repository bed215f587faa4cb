using Microsoft.Extensions.Hosting;

namespace Ordo.Client.Hosting;

/// <summary>Starts and stops an application's background service, as a host would, for one leadership term.</summary>
internal static class LeaderServiceRunner
{
    /// <summary>Runs the service until it fails or the term ends. Completes only after it has stopped.</summary>
    public static async Task RunAsync(BackgroundService service, CancellationToken termEnding)
    {
        try
        {
            await service.StartAsync(termEnding).ConfigureAwait(false);
            await (service.ExecuteTask ?? Task.CompletedTask).WaitAsync(termEnding).ConfigureAwait(false);

            // The service has finished its work. Releasing the lock now would make the next process repeat that work.
#pragma warning disable RS0030 // An infinite delay reads no clock.
            await Task.Delay(Timeout.InfiniteTimeSpan, termEnding).ConfigureAwait(false);
#pragma warning restore RS0030
        }
        finally
        {
            await StopAsync(service).ConfigureAwait(false);
        }
    }

    private static async Task StopAsync(BackgroundService service)
    {
        try
        {
            await service.StopAsync(CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            // An override of StopAsync can return or throw while the service is still running.
            await WaitForExitAsync(service).ConfigureAwait(false);
        }
    }

    private static async Task WaitForExitAsync(BackgroundService service)
    {
        try
        {
            await (service.ExecuteTask ?? Task.CompletedTask).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // This is how a service usually stops, and it must not hide an earlier exception.
        }
    }
}
