using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>Bootstraps a cluster, and runs the rounds of a schedule against it while the workloads use it.</summary>
internal sealed class FaultRun(RunOptions options, History history, Cluster cluster, HealthProbe probe)
{
    /// <summary>The time after the faults in which the round's operation must finish, and all members must work.</summary>
    public static readonly TimeSpan RecoveryLimit = TimeSpan.FromSeconds(60);

    /// <summary>The time after the limit in which a step can still report what it was waiting for.</summary>
    private static readonly TimeSpan ReportingTime = TimeSpan.FromSeconds(5);

    private readonly RevokedUserWorkload _revokedUsers = new();

    /// <summary>The date on new invoices. Ordo takes it from the requests, so it need not match any clock.</summary>
    private DateOnly _today = new(2026, 1, 1);

    public RunOptions Options => options;

    public History History => history;

    public Cluster Cluster => cluster;

    public HealthProbe Probe => probe;

    /// <summary>The current workloads, or null before the cluster has started.</summary>
    public WorkloadSet? Workloads { get; private set; }

    /// <summary>Performs a run inside the sandbox, writes its report, and returns whether it passed.</summary>
    public static async Task<bool> ExecuteAsync(RunOptions options)
    {
        var history = new History();
        var cluster = await Cluster.CreateAsync(options, history);
        await using var admin = new HttpApi(cluster, cluster.Admin);
        var run = new FaultRun(options, history, cluster, new HealthProbe(cluster, admin));
        try
        {
            await run.RunScheduleAsync();
        }
        catch (Exception error)
        {
            history.Add(new Crash(history.Now, $"the run could not continue: {error}"));
        }

        await (run.Workloads?.AbortAsync() ?? Task.CompletedTask);
        var violations = Checker.CheckAll(history);
        if (violations.Count > 0)
        {
            await run.SaveDataDirectoriesAsync();
        }

        RunReport.Write(options, history, violations);
        return violations.Count == 0;
    }

    public void AdvanceDate(int days) => _today = _today.AddDays(days);

    public Task StartWorkloadsAsync(OrdoClient admin)
    {
        Workloads?.Dispose();
        Workloads = new WorkloadSet(cluster, history, () => _today);
        return Workloads.StartAsync(admin, _revokedUsers);
    }

    private async Task RunScheduleAsync()
    {
        if (!await RunWithinLimitAsync(Task.CompletedTask, BootstrapAsync))
        {
            return;
        }

        var end = history.Now + options.Seconds;
        var rounds = Schedule.Generate(options.Seed, options.Only, upgradeFirst: options.UpgradeFrom is not null);
        foreach (var (index, round) in rounds.TakeWhile(_ => history.Now < end).Index())
        {
            Console.WriteLine($"{history.Now, 7:F1} s  round {index + 1}, {cluster.Members.Count} members: {round}");
            if (!await RunRoundAsync(round))
            {
                return;
            }
        }

        await RunWithinLimitAsync(Task.CompletedTask, Workloads!.StopAsync);
    }

    private async Task BootstrapAsync(CancellationToken deadline)
    {
        await cluster.ResetAsync(options.MemberCount, bootstrap: true);
        await cluster.StartAllAsync();
        await probe.WaitUntilHealthyAsync(deadline);
        cluster.ConfigureAll(bootstrap: false);

        await using var admin = new DotNetApi(cluster, cluster.Admin);
        var (name, token) = cluster.Application;
        await admin.Client.Admin.GrantAsync(
            name,
            new UserPermissions { Write = [""] },
            token,
            quotaPercent: 100,
            deadline
        );
        await admin
            .Client.GetTopic(HealthProbe.TopicName)
            .SetRetentionAsync(new TopicRetention(MaxMessages: 1), deadline);
        await StartWorkloadsAsync(admin.Client);
    }

    private Task<bool> RunRoundAsync(Round round)
    {
        AdvanceDate(days: 1);
        var faults = Task.WhenAll(
            round.Faults.Select(fault => RunActionAsync(fault, Task.CompletedTask, CancellationToken.None))
        );
        return RunWithinLimitAsync(faults, async deadline =>
        {
            if (round.Operation is { } operation)
            {
                await RunActionAsync(operation, faults, deadline);
            }

            await faults;
            await probe.WaitUntilHealthyAsync(deadline);
            CleanUpAfterRound();
        });
    }

    private async Task RunActionAsync(PlannedAction planned, Task faultsEnded, CancellationToken deadline)
    {
        // The delay varies the order in which the actions of a round begin.
        var random = new Random(planned.Seed);
        await Task.Delay(random.Milliseconds(200, 1_200), deadline);
        await planned.Action.RunAsync(new ActionContext(this, random, faultsEnded, deadline));
    }

    /// <summary>Runs a step that must finish within the limit after the faults. Returns whether it did.</summary>
    private async Task<bool> RunWithinLimitAsync(Task faults, Func<CancellationToken, Task> step)
    {
        using var deadline = new CancellationTokenSource();
        var running = step(deadline.Token);
        await faults.WaitAsync(RecoveryLimit);

        var start = history.Now;
        deadline.CancelAfter(RecoveryLimit);
        string? problem = null;
        try
        {
            await running.WaitAsync(RecoveryLimit + ReportingTime);
        }
        catch (Exception error) when (deadline.IsCancellationRequested)
        {
            problem = error.Message;
        }

        history.Add(new Recovery(start, history.Now, problem));
        return problem is null;
    }

    private void CleanUpAfterRound()
    {
        cluster.Hosts.ForEach(host => host.Server.MayExitWithError = false);
        foreach (var (_, host) in cluster.Members)
        {
            foreach (var directory in Directory.GetDirectories(host.Disk.DataDirectory, "quarantine-*"))
            {
                Directory.Delete(directory, recursive: true);
                history.Add(new TimelineEvent("quarantine", host.Name, history.Now, history.Now));
            }
        }
    }

    /// <summary>Copies the members' files out of the sandbox, for <c>ordo wal</c>.</summary>
    private async Task SaveDataDirectoriesAsync()
    {
        foreach (var host in cluster.Hosts.Where(host => Directory.Exists(host.Disk.DataDirectory)))
        {
            var copy = Path.Combine(options.OutputDirectory, host.Name);
            host.Server.Command = null;
            await host.Server.RestartAsync(Signal.Kill, () =>
                Linux.RunAsync("cp", "-rT", "--sparse=always", host.Disk.DataDirectory, copy)
            );
        }
    }
}
