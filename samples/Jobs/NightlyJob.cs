using Ordo.Client;
using Quartz;

namespace Jobs;

/// <summary>Publishes a summary. Quartz.NET starts this job in every instance, and at most one does the work.</summary>
internal sealed class NightlyJob(IOrdoClient ordo) : IJob
{
    // The lock stays reserved after the job has ended, so an instance whose clock is behind does not repeat the job.
    private static readonly LockOptions Options = new() { HoldAtLeast = TimeSpan.FromMinutes(10) };

    public async ValueTask Execute(IJobExecutionContext context, CancellationToken cancellationToken = default)
    {
        var summary = $"summary-{context.ScheduledFireTimeUtc:s}";
        var nightly = ordo.GetLock("nightly-job", Options);
        await using var held = await nightly.TryAcquireAsync(cancellationToken: cancellationToken);
        if (held is null)
        {
            Console.WriteLine($"skipped {summary}");
            return;
        }

        await ordo.GetTopic("summaries").WithFence(held.Fence).PublishAsync(summary, cancellationToken: held.Lost);
        Console.WriteLine($"published {summary}");
    }
}
