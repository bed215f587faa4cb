using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Ordo.Client.Tests.Readme;

/// <summary>The samples in the guide to locks. Each region must match its code block exactly.</summary>
internal static class LocksGuideSamples
{
    public static async Task HoldAsync(IOrdoClient client, CancellationToken cancellationToken)
    {
        #region Hold a lock
        await using var held = await client.GetLock("nightly").AcquireAsync(cancellationToken);
        await BuildReportAsync(held.Lost);
        #endregion
    }

    public static async Task TryAcquireAsync(IOrdoClient client)
    {
        #region Try to acquire
        var options = new LockOptions { Ttl = TimeSpan.FromSeconds(30), MaxHolders = 3 };
        await using var held = await client.GetLock("exports", options).TryAcquireAsync(TimeSpan.FromSeconds(5));
        if (held is null)
        {
            Console.WriteLine("Three exports are already running.");
        }
        #endregion
    }

    public static void RegisterLeaderService(WebApplicationBuilder builder)
    {
        #region Register a leader service
        builder.Services.AddOrdoClient().AddOrdoLeaderService<Heartbeat>("heartbeat");
        #endregion
    }

    #region Leader service
    public sealed class Heartbeat(IOrdoClient client, IHeldLock held) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            var heartbeats = client.GetTopic("heartbeats").WithFence(held.Fence);
            using var timer = new PeriodicTimer(TimeSpan.FromMinutes(1));
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                await heartbeats.PublishAsync(Environment.MachineName, cancellationToken: stoppingToken);
            }
        }
    }
    #endregion

    public static async Task RunScheduledJobAsync(IOrdoClient client)
    {
        #region Scheduled job
        var options = new LockOptions { HoldAtLeast = TimeSpan.FromMinutes(10) };
        await using var held = await client.GetLock("nightly", options).TryAcquireAsync();
        if (held is not null)
        {
            await BuildReportAsync(held.Lost);
        }
        #endregion
    }

    public static async Task FenceAsync(IOrdoClient client, IHeldLock held)
    {
        #region Fenced writes
        long id = await client.GetSequence("report-ids").WithFence(held.Fence).NextAsync();
        await client.GetTopic("reports").WithFence(held.Fence).PublishAsync($"Report {id} is ready.");
        #endregion
    }

    private static Task BuildReportAsync(CancellationToken cancellationToken) => Task.Delay(0, cancellationToken);
}
