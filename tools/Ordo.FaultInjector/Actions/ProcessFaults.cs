namespace Ordo.FaultInjector;

internal static class ProcessFaults
{
    /// <summary>Kills some servers up to five times in quick succession, so that some die while they start.</summary>
    public static async Task KillAsync(ActionContext context)
    {
        var victims = context.PickVictims(includeEtcd: true);
        for (var remaining = context.Random.Next(1, 6); remaining > 0; remaining--)
        {
            var downtime = context.Random.Milliseconds(0, 800);
            await Task.WhenAll(victims.Select(host => KillAsync(context, host, () => Task.Delay(downtime))));
            await Task.Delay(context.Random.Milliseconds(50, 900));
        }
    }

    /// <summary>Kills a server with SIGKILL, and starts it again.</summary>
    public static async Task KillAsync(ActionContext context, Host host, Func<Task> whileDown)
    {
        var start = context.Now;
        var kind = "";
        var wasRunning = await host.Server.RestartAsync(Signal.Kill, () =>
        {
            start = context.Now;
            kind = host.Server.HasStarted ? "kill" : "kill during startup";
            return whileDown();
        });
        if (wasRunning)
        {
            context.Record(context.Cluster.EtcdHosts.Contains(host) ? "etcd kill" : kind, host.Name, start);
        }
    }

    /// <summary>Kills some members at the same moment, and discards their unflushed writes.</summary>
    public static Task LosePowerAsync(ActionContext context)
    {
        return Task.WhenAll(context.PickVictims().Select(host => KillAsync(context, host, () => DiscardAsync(host))));

        async Task DiscardAsync(Host host)
        {
            var start = context.Now;
            await host.Disk.LosePowerAsync();
            context.Record("power loss", host.Name, start);
        }
    }

    public static Task PauseAsync(ActionContext context)
    {
        var host = context.ShuffleHosts(includeEtcd: true)[0];
        return host.Server.WithProcessAsync(async process =>
        {
            if (process is null)
            {
                return;
            }

            var start = context.Now;
            process.Send(Signal.Stop);
            await Task.Delay(context.PickDuration());
            process.Send(Signal.Continue);
            context.Record("pause", host.Name, start);
        });
    }

    /// <summary>Moves one wall clock by more than a lease, a client session or an idempotency key lasts.</summary>
    public static async Task JumpClockAsync(ActionContext context)
    {
        const int Day = 24 * 60 * 60;
        var host = context.ShuffleHosts()[0];
        var seconds = context.Random.Pick(30, 2 * Day, 40 * Day) * context.Random.Pick(1, -1);
        var start = context.Now;
        host.SetClockOffset(seconds);
        await Task.Delay(context.Random.Milliseconds(2_000, 4_000));
        host.SetClockOffset(0);

        // Wait until the member has noticed, so that the next round cannot leave two clocks wrong at once.
        await Task.Delay(TimeSpan.FromSeconds(2));
        context.Record("clock jump", $"{host} by {seconds} s", start);
    }
}
