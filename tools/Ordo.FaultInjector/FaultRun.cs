using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>Initializes a cluster, and runs the rounds of a schedule against it while the workloads use it.</summary>
internal sealed class FaultRun(RunOptions options, History history, Cluster cluster, HealthProbe probe)
{
    /// <summary>Waiting for every workload takes seconds, so it is done only after this many rounds.</summary>
    private const int RoundsPerProgressCheck = 4;

    private const int InitializationTrialCount = 6;

    /// <summary>The time for the faults and the operation of a round. An operation can need many restarts.</summary>
    private static readonly TimeSpan RoundLimit = TimeSpan.FromSeconds(180);

    /// <summary>The time after the limit in which a step can still report what it was waiting for.</summary>
    private static readonly TimeSpan ReportingTime = TimeSpan.FromSeconds(5);

    private readonly RevokedUserWorkload _revokedUsers = new();

    /// <summary>The date on new invoices. Ordo takes it from the requests, so it need not match any clock.</summary>
    private DateOnly _today = new(2026, 1, 1);

    /// <summary>The time after a round in which the members and the clients must work again.</summary>
    /// <remarks>In a soak, a member may have to copy a large state under load.</remarks>
    private TimeSpan RecoveryLimit => TimeSpan.FromSeconds(options.IsSoak ? 300 : 60);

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
        var soakStorage = options.IsSoak ? Directory.CreateDirectory(Soak.GetStorageDirectory(options)) : null;
        var cluster = await Cluster.CreateAsync(options, history);
        await using var admin = new HttpApi(cluster, cluster.Admin);
        var run = new FaultRun(options, history, cluster, new HealthProbe(cluster, admin));
        try
        {
            await run.RunScheduleAsync();
        }
        catch (NoRecoveryException error)
        {
            Console.WriteLine(error.Message);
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
        else
        {
            soakStorage?.Delete(recursive: true);
        }

        RunReport.Write(options, history, violations);
        return violations.Count == 0;
    }

    public void AdvanceDate(int days) => _today = _today.AddDays(days);

    public Task StartWorkloadsAsync(OrdoClient admin)
    {
        Workloads?.Dispose();
        Workloads = new WorkloadSet(cluster, history, () => _today, options.OutputDirectory);
        return Workloads.StartAsync(admin, _revokedUsers);
    }

    private async Task RunScheduleAsync()
    {
        await ClientDriver.CompileTypeScriptAsync();
        await InitializeAsync();
        await RunWithinAsync(RecoveryLimit, PrepareClusterAsync);

        // Even the shortest run must give the checkers something to check.
        await RunWithinAsync(RecoveryLimit, Workloads!.WaitForProgressAsync);
        if (options.IsSoak)
        {
            await new Soak(this).RunAsync(() => RunRoundsAsync(Schedule.GenerateSoak(options.Seed, options.Backend)));
        }
        else
        {
            var upgradeFirst = options.UpgradeFrom is not null;
            await RunRoundsAsync(Schedule.Generate(options.Seed, options.Backend, options.Only, upgradeFirst));
        }

        await RunWithinAsync(RecoveryLimit, Workloads!.StopAsync);
    }

    private async Task RunRoundsAsync(IEnumerable<Round> rounds)
    {
        var end = history.Now + options.Seconds;
        foreach (var (index, round) in rounds.TakeWhile(_ => history.Now < end).Index())
        {
            var roundInterval = Task.Delay(options.IsSoak ? Soak.RoundInterval : TimeSpan.Zero);
            Console.WriteLine($"{history.Now, 7:F1} s  round {index + 1}, {cluster.Members.Count} members: {round}");
            history.Add(new RoundStart(history.Now, $"{round}"));
            await RunWithinAsync(RoundLimit, deadline => RunRoundAsync(round, deadline));

            var start = history.Now;
            await RunWithinAsync(RecoveryLimit, probe.WaitUntilHealthyAsync);
            if ((index + 1) % RoundsPerProgressCheck == 0)
            {
                await RunWithinAsync(RecoveryLimit, Workloads!.WaitForProgressAsync);
            }

            history.Add(new Recovery(start, history.Now, Problem: null));
            CleanUpAfterRound();
            await roundInterval;
        }
    }

    /// <summary>Interrupts the initialization of several clusters, and then creates the one for the rounds.</summary>
    private async Task InitializeAsync()
    {
        var random = new Random(options.Seed);
        if (!options.IsSoak && (options.Only.Count == 0 || options.Only.Contains(Initialization.ActionName)))
        {
            for (var index = 0; index < InitializationTrialCount; index++)
            {
                Console.WriteLine($"{history.Now, 7:F1} s  interrupted initialization {index + 1}");
                await RunAsync(Initialization.Trials[index % Initialization.Trials.Count]);
            }
        }

        await RunAsync(Initialization.CreateClusterAsync);

        Task RunAsync(Func<ActionContext, Task> action) =>
            RunWithinAsync(RoundLimit, deadline =>
                action(new ActionContext(this, random, Task.CompletedTask, deadline))
            );
    }

    private async Task PrepareClusterAsync(CancellationToken deadline)
    {
        await using var admin = new DotNetApi(cluster, cluster.Admin);
        var (name, token) = cluster.Application;
        var user = new UserOptions
        {
            Token = token,
            Permissions = new() { Write = [""] },
        };
        await admin.Client.Admin.CreateUserAsync(name, user, deadline);
        await admin
            .Client.GetTopic(HealthProbe.TopicName)
            .UpdateAsync(new TopicUpdate { Retention = new() { MaxMessages = 1 } }, deadline);
        await StartWorkloadsAsync(admin.Client);
    }

    private Task RunRoundAsync(Round round, CancellationToken deadline)
    {
        AdvanceDate(days: 1);
        var faults = Task.WhenAll(round.Faults.Select(fault => RunActionAsync(fault, Task.CompletedTask, deadline)));
        return round.Operation is null
            ? faults
            : Task.WhenAll(faults, RunActionAsync(round.Operation, faults, deadline));
    }

    private async Task RunActionAsync(PlannedAction planned, Task faultsEnded, CancellationToken deadline)
    {
        // The delay varies the order in which the actions of a round begin.
        var random = new Random(planned.Seed);
        await Task.Delay(random.Milliseconds(200, 1_200), deadline);
        await planned.Action.RunAsync(new ActionContext(this, random, faultsEnded, deadline));
    }

    /// <exception cref="NoRecoveryException">The step did not finish in time, which is in the history.</exception>
    private async Task RunWithinAsync(TimeSpan limit, Func<CancellationToken, Task> step)
    {
        var start = history.Now;
        using var deadline = new CancellationTokenSource(limit);
        try
        {
            await step(deadline.Token).WaitAsync(limit + ReportingTime);
        }
        catch (Exception error) when (deadline.IsCancellationRequested)
        {
            history.Add(new Recovery(start, history.Now, error.Message));
            throw new NoRecoveryException(limit);
        }
    }

    private void CleanUpAfterRound()
    {
        foreach (var host in cluster.Hosts)
        {
            host.Server.ExpectedErrors.Clear();
            host.Server.ObservedErrors.Clear();
        }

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
                TestChildProcess.RunCheckedAsync("cp", "-rdT", "--sparse=always", host.Disk.DataDirectory, copy)
            );
        }
    }

    private sealed class NoRecoveryException(TimeSpan limit)
        : Exception(
            $"The run stops, because the cluster was not working within {limit.TotalSeconds} s. If the machine is "
                + "overloaded, check in the members' logs whether they were merely slow."
        );
}
