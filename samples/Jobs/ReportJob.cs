using Ordo.Client;

namespace Jobs;

/// <summary>Publishes a report every two seconds, in the one instance that is the leader.</summary>
internal sealed class ReportJob(IOrdoClient ordo, IHeldLock held) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The fence makes the cluster reject this instance's reports once it is no longer the leader.
        var reports = ordo.GetTopic("reports").WithFence(held.Fence);
        var due = RoundDownToInterval(DateTime.UtcNow);
        while (true)
        {
            // The previous leader may have published this report already. The idempotency key prevents a second copy.
            var report = $"report-{due:s}";
            await reports.PublishAsync(report, idempotencyKey: report, cancellationToken: stoppingToken);
            Console.WriteLine($"published {report}");

            due += Interval;
            var remaining = due - DateTime.UtcNow;
            await Task.Delay(remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero, stoppingToken);
        }
    }

    private static DateTime RoundDownToInterval(DateTime time) => time.AddTicks(-(time.Ticks % Interval.Ticks));
}
