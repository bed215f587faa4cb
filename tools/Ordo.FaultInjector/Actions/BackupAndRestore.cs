using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>
/// Takes a backup during the faults, and lets the clients continue. Then erases all members, and restores the backup as
/// the runbook describes. The clients' history serves as the operator's record of the last numbers.
/// </summary>
internal static class BackupAndRestore
{
    private const int NumbersPerRequest = 50;

    private static readonly string BackupPath = Path.Combine(Sandbox.ScratchDirectory, "ordo.backup");

    /// <summary>Long enough for the clients to request invoice numbers for each of the recent days.</summary>
    private static readonly TimeSpan ClientTime = TimeSpan.FromSeconds(2);

    public static async Task RunAsync(ActionContext context)
    {
        var run = context.Run;
        var backupStart = context.Now;
        await Retry.UntilSuccessAsync("The backup", () => BackUpAsync(context), context.Deadline);
        var backupEnd = context.Now;
        context.Record("backup", $"{new FileInfo(BackupPath).Length} bytes", backupStart);

        // The clients begin numbering periods that the backup does not contain.
        run.AdvanceDate(days: 2);
        await context.FaultsEnded;
        await run.Probe.WaitUntilHealthyAsync(context.Deadline);
        await Task.Delay(ClientTime);
        var previous = run.Workloads!;
        await previous.StopAsync(context.Deadline);

        var restoreStart = context.Now;
        var lastValues = CounterHistory
            .Split(run.History)
            .Where(counter => counter.AcknowledgedWrites.Any())
            .ToDictionary(counter => counter.Name, counter => counter.Succeeded.Max(request => request.Reply.Value));
        var lastInvoices = lastValues
            .Keys.Where(name => name.StartsWith(Counter.Invoices.Prefix, StringComparison.Ordinal))
            .OrderDescending(StringComparer.Ordinal)
            .Select(name => $"{name}-{lastValues[name]}")
            .ToList();
        var revokedUsers = run.History.All<Revocation>().Where(revocation => revocation.Time > backupStart);

        // At first, the operator supplies the last invoice of only one period. The others must stay fenced.
        await RestoreAsync(
            context,
            [
                $"--above={previous.Ids.Name}={lastValues.GetValueOrDefault(previous.Ids.Name)}",
                .. lastInvoices.Take(1).Select(number => $"--above={Counter.Invoices.SequenceName}={number}"),
                .. revokedUsers.Select(revocation => $"--drop-user={revocation.User}"),
            ]
        );

        // A backup is a linearizable read, so the checkers can verify what it contained.
        await using var admin = new DotNetApi(context.Cluster, context.Cluster.Admin);
        foreach (var counter in new[] { previous.Topic, previous.FencedTopic, previous.Node })
        {
            var reply = await admin.ReadAsync(counter);
            run.History.Add(
                new Attempt("backup", counter.Name, WriteId: null)
                {
                    Start = backupStart,
                    End = backupEnd,
                    Outcome = Outcome.Ok,
                    Reply = reply,
                }
            );
        }

        foreach (var topic in new[] { previous.Topic, previous.FencedTopic, previous.ReplicaTopic })
        {
            await admin.Client.GetTopic(topic.Name).RemoveAsync();
        }

        await run.StartWorkloadsAsync(admin.Client);
        await Task.Delay(ClientTime);
        var releases = lastInvoices.Skip(1).Chunk(NumbersPerRequest).Select(FenceRelease.AboveNumbers);
        foreach (var release in releases.Append(FenceRelease.AllowNew))
        {
            await admin.Client.Admin.ReleaseFenceAsync(Counter.Invoices.SequenceName, release);
        }

        context.Record("restore", $"cluster {context.Cluster.Number}", restoreStart);
    }

    private static async Task BackUpAsync(ActionContext context)
    {
        await using var admin = new DotNetApi(context.Cluster, context.Cluster.Admin);
        await using var file = File.Create(BackupPath);
        await admin.Client.Admin.BackupAsync(file, cancellationToken: context.Deadline);
    }

    private static async Task RestoreAsync(ActionContext context, string[] options)
    {
        var cluster = context.Cluster;
        await cluster.ResetAsync(cluster.Members.Count);
        var (id, host) = cluster.Members[0];
        await TestChildProcess.RunCheckedAsync(
            cluster.Executable,
            [
                "restore",
                BackupPath,
                $"--config={host.GetPath("ordo.json")}",
                $"--member={id}",
                $"--data={host.Disk.DataDirectory}",
                .. options,
            ]
        );

        // The restored directory must be durable when the command returns, and joining must survive a crash.
        await host.Disk.LosePowerAsync();
        await cluster.StartAllAsync();
        await Task.Delay(context.Random.Milliseconds(0, 1_500));
        await ProcessFaults.LosePowerAsync(context);
        await context.Run.Probe.WaitUntilHealthyAsync(context.Deadline);
    }
}
