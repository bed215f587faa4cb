using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>Competes for one lock, and sends fenced writes both while it holds the lock and afterward.</summary>
internal static class LockWorkloads
{
    private const string LockName = "mutex";

    /// <summary>The TTL is shorter than many faults, so that leases expire.</summary>
    private const int TtlSeconds = 2;

    public static async Task RunDotNetAsync(WorkloadClient client)
    {
        await using var api = new DotNetApi(client.Cluster, client.Cluster.Application);
        var mutex = api.Client.GetLock(LockName, new LockOptions { Ttl = TimeSpan.FromSeconds(TtlSeconds) });
        await client.RepeatAsync(() => client.TryAsync(HoldOnceAsync));

        async Task<bool> HoldOnceAsync()
        {
            var held = await mutex.AcquireAsync(client.Set.Aborted);
            var write = WriteAsync(client, api, held.Fence);
            await using (held)
            {
                // The client keeps checking IsHeld while the write is pending, which can last as long as a fault.
                var start = client.History.Now;
                double? lastHeld = null;
                for (var now = start; held.IsHeld; now = client.History.Now)
                {
                    lastHeld = now;
                    if (write.IsCompleted && Random.Shared.OneIn(3))
                    {
                        break;
                    }

                    await client.Set.PauseAsync();
                }

                if (lastHeld is { } end)
                {
                    client.History.Add(new LockHold(client.Name, held.Token, start, end));
                }

                await write;
            }

            await client.Set.PauseAsync();
            await WriteAsync(client, api, held.Fence);
            return (await write).Outcome == Outcome.Ok;
        }
    }

    /// <summary>Never renews or releases its lease, like a client that hangs. The lease must last one TTL.</summary>
    public static async Task RunHttpAsync(WorkloadClient client)
    {
        await using var api = new HttpApi(client.Cluster, client.Cluster.Application);
        await client.RepeatAsync(() =>
            client.TryAsync(HoldOnceAsync, nameof(OrdoErrorCode.LockHeld), nameof(OrdoErrorCode.LeaseNotFound))
        );

        async Task<bool> HoldOnceAsync()
        {
            var end = client.History.Now + TtlSeconds;
            var lease = await api.SendAsync(HttpMethod.Post, "/v1/leases", new { Ttl = $"{TtlSeconds}s" });
            var grant = await api.SendAsync(
                HttpMethod.Post,
                $"/v1/locks/{LockName}/acquire?leaseId={lease["id"]}&wait=1s"
            );
            var fence = new LockFence(LockName, (long)grant["token"]!);
            var start = client.History.Now;
            if (start < end)
            {
                client.History.Add(new LockHold(client.Name, fence.Token, start, end));
            }

            var hasWritten = false;
            while (client.History.Now < end + (client.Set.IsStopping ? 0 : TtlSeconds))
            {
                hasWritten |= (await WriteAsync(client, api, fence)).Outcome == Outcome.Ok;
                await Task.Delay(Random.Shared.Milliseconds(0, 400), client.Set.Aborted);
            }

            return hasWritten;
        }
    }

    /// <summary>Keeps trying to run a job that ends at once, under a lock of its own that stays reserved.</summary>
    public static async Task RunJobAsync(WorkloadClient client)
    {
        await using var api = new DotNetApi(client.Cluster, client.Cluster.Application);
        var options = new LockOptions
        {
            Ttl = TimeSpan.FromSeconds(TtlSeconds),
            HoldAtLeast = TimeSpan.FromSeconds(JobRun.HoldSeconds),
        };

        // A restore forgets the reservations since the backup, so each cluster has its own lock.
        var job = api.Client.GetLock($"job-{client.Cluster.Number}", options);
        await client.RepeatAsync(() => client.TryAsync(TryRunAsync));

        async Task<bool> TryRunAsync()
        {
            var firedAt = client.History.Now;
            await using var held = await job.TryAcquireAsync(cancellationToken: client.Set.Aborted);
            if (held is not null)
            {
                client.History.Add(new JobRun(client.Name, job.Name, firedAt));
            }

            return true;
        }
    }

    private static Task<Attempt> WriteAsync(WorkloadClient client, IApi api, LockFence fence) =>
        client.WriteAsync(api, new Write(client.Set.FencedTopic, HasKey: false, fence));
}
