namespace Ordo.FaultInjector;

internal static class DiskFaults
{
    /// <summary>More than the current log segment and a spare one can hold.</summary>
    private const int MaxLargeMessages = 30;

    /// <summary>
    /// Fills some disks. Log segments are allocated in advance, so it also writes enough to use them up.
    /// </summary>
    public static async Task FillAsync(ActionContext context)
    {
        var start = context.Now;
        var victims = context.PickVictims();
        victims.ForEach(host => host.Server.ExpectedErrors.Add("No space left"));
        await Task.WhenAll(victims.Select(host => host.Server.WithProcessAsync(_ => host.Disk.FillAsync())));

        var duration = Task.Delay(context.Random.Milliseconds(2_000, 4_000));
        var message = new byte[900_000];
        for (var count = 0; count < MaxLargeMessages && !duration.IsCompleted; count++)
        {
            await RequestErrors.TryAsync(() => context.Run.Probe.PublishAsync(context.Cluster.PickHost(), message));
        }

        await duration;
        await Task.WhenAll(victims.Select(host => host.Server.WithProcessAsync(_ => host.Disk.RemoveFillerAsync())));
        context.Record("full disk", string.Join(' ', victims), start);
    }

    public static Task DelayFlushesAsync(ActionContext context)
    {
        var delayMs = context.Random.Pick(20, 200, 2_000);
        return InterceptFlushesAsync(context, context.ShuffleHosts()[0], "slow disk", $"delay_enter={delayMs}ms");
    }

    public static Task FailFlushesAsync(ActionContext context)
    {
        var host = context.ShuffleHosts()[0];
        host.Server.ExpectedErrors.Add("Input/output error");
        return InterceptFlushesAsync(context, host, "failed flush", "error=EIO");
    }

    /// <summary>Attaches strace to a member for a while. The fault is recorded only if it affected a flush.</summary>
    private static async Task InterceptFlushesAsync(ActionContext context, Host host, string kind, string injection)
    {
        int? processId = null;
        await host.Server.WithProcessAsync(process => Task.FromResult(processId = process?.ProcessId));
        if (processId is null)
        {
            return;
        }

        var start = context.Now;
        string[] filter = ["--trace=fsync,fdatasync", $"--inject=fsync,fdatasync:{injection}"];
        await using var strace = TestChildProcess.Start(
            ".",
            "strace",
            ["--follow-forks", $"--attach={processId}", .. filter]
        );
        await Task.WhenAny(strace.ExitCodeTask, Task.Delay(context.PickDuration()));
        strace.Send(Signal.Kill);
        await strace.ExitCodeTask;
        if (strace.ErrorLines.Any(line => line.Contains("sync(", StringComparison.Ordinal)))
        {
            context.Record(kind, $"{host}, {injection}", start);
        }
    }
}
