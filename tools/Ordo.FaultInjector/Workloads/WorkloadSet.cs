using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>The clients of one cluster, from its initialization or restore until the next restore.</summary>
/// <remarks>
/// A restore undoes recent writes to topics and nodes, so each set uses new ones. The sequences and the lock keep their
/// names, because their numbers and tokens must not repeat even after a restore.
/// </remarks>
internal sealed class WorkloadSet(Cluster cluster, History history, Func<DateOnly> today, string logDirectory)
    : IDisposable
{
    private const int MaxPauseMs = 100;

    /// <summary>Invoices are dated on this many recent days, so that several periods are in use at once.</summary>
    private const int InvoiceDays = 3;

    private readonly CancellationTokenSource _abort = new();
    private readonly List<(WorkloadClient Client, Task Task)> _workloads = [];
    private volatile bool _isStopping;

    public Cluster Cluster => cluster;

    public History History => history;

    public Counter Ids { get; } = new Counter.Sequence("ids");

    public IEnumerable<Counter> RecentInvoices =>
        Enumerable.Range(0, InvoiceDays).Select(age => new Counter.Invoices(today().AddDays(-age)));

    public Counter Topic { get; } = new Counter.Topic($"messages-{cluster.Number}");

    public Counter FencedTopic { get; } = new Counter.Topic($"fenced-{cluster.Number}");

    public Counter Node { get; } = new Counter.Node($"/node-{cluster.Number}");

    /// <summary>Whether the faults have ended, and each workload should complete its work and return.</summary>
    public bool IsStopping => _isStopping;

    /// <summary>Canceled when the run has failed, and the workloads cannot be expected to complete.</summary>
    public CancellationToken Aborted => _abort.Token;

    /// <summary>Creates the resources, and starts the workloads.</summary>
    public async Task StartAsync(OrdoClient admin, RevokedUserWorkload revokedUsers)
    {
        await admin.GetSequence(Ids.Name).CreateAsync();
        await admin
            .GetSequence(Counter.Invoices.SequenceName)
            .CreateAsync(new SequenceOptions { Format = Counter.Invoices.Format, Period = NumberPeriod.Day });
        await admin.GetSequence(AuditWorkload.SequenceName).CreateAsync(new SequenceOptions { Format = "{id}" });
        await admin.GetTopic(Topic.Name).CreateAsync();
        await admin.GetTopic(FencedTopic.Name).CreateAsync();
        await admin.GetNode(Node.Name).CreateAsync();

        var user = cluster.Application;
        Func<Counter>[] keyedCounters = [() => Ids, () => Topic, PickInvoices];

        // Clients that choose members at random soon all wait for a faulty one. These keep every member busy.
        foreach (var host in cluster.Hosts)
        {
            Start($"http-{host}", client =>
                CounterWorkload.RunAsync(client, new HttpApi(cluster, user, host), [.. keyedCounters, () => Node])
            );
        }

        for (var number = 1; number <= 2; number++)
        {
            Start($"grpc-{number}", client =>
                CounterWorkload.RunAsync(client, new GrpcApi(cluster, user), keyedCounters)
            );
            Start($"dotnet-{number}", client =>
                CounterWorkload.RunAsync(client, new DotNetApi(cluster, user), [.. keyedCounters, () => Node])
            );
            Start($"dotnet-lock-{number}", LockWorkloads.RunDotNetAsync);
            Start($"job-{number}", LockWorkloads.RunJobAsync);
            Start($"dead-letters-{number}", client => new DeadLetterWorkload(client, Topic).RunAsync());
        }

        Start("dotnet-bursts", client =>
            CounterWorkload.RunBurstsAsync(client, new DotNetApi(cluster, user), () =>
                Random.Shared.OneIn(2) ? Ids : PickInvoices()
            )
        );
        foreach (var (name, command) in ClientDriver.Commands)
        {
            Start(name, async client =>
            {
                await using var driver = new ClientDriver(command, Path.Combine(logDirectory, $"{name}.log"), Aborted);
                await driver.ConnectAsync(cluster, user);
                await new MergingWorkload(client, driver).RunAsync();
            });
        }

        Start("zookeeper", client => CounterWorkload.RunAsync(client, new ZooKeeperApi(cluster, user), [() => Node]));
        Start("http-lock", LockWorkloads.RunHttpAsync);
        Start("dotnet-consumer", client => ConsumerWorkloads.RunDotNetAsync(client, Topic));
        Start("http-consumer", client => ConsumerWorkloads.RunHttpAsync(client, Topic));
        Start("lagging-consumer", client => ConsumerWorkloads.RunHttpAsync(client, Topic, lags: true));
        Start("dotnet-watch", WatchWorkloads.RunDotNetAsync);
        Start("zookeeper-watch", WatchWorkloads.RunZooKeeperAsync);
        Start("revoked-users", revokedUsers.RunAsync);
        Start("audit", AuditWorkload.RunAsync);
    }

    public Counter.Invoices PickInvoices() => new(today().AddDays(-Random.Shared.Next(InvoiceDays)));

    /// <summary>Waits a short random time, which limits the load.</summary>
    public Task PauseAsync() => Task.Delay(Random.Shared.Milliseconds(1, MaxPauseMs), Aborted);

    /// <summary>Waits until every workload has succeeded again.</summary>
    public async Task WaitForProgressAsync(CancellationToken deadline)
    {
        var start = history.Now;
        foreach (var (client, task) in _workloads)
        {
            await Retry.UntilSuccessAsync(
                $"The workload {client.Name}",
                () =>
                    task.IsCompleted || client.LastSuccessTime > start
                        ? Task.CompletedTask
                        : throw new TimeoutException($"Its last success was at {client.LastSuccessTime:F1} s."),
                deadline
            );
        }
    }

    /// <summary>Lets every workload complete its work. Then writes once more, which reveals lost writes.</summary>
    /// <exception cref="TimeoutException">A workload was still running at the deadline.</exception>
    public async Task StopAsync(CancellationToken deadline)
    {
        _isStopping = true;
        await WaitForWorkloadsAsync(deadline);
        Start("final-consumer", client => ConsumerWorkloads.RunHttpAsync(client, FencedTopic));
        Start("final-writer", async client =>
        {
            await using var api = new HttpApi(cluster, cluster.Application);
            foreach (
                var write in RecentInvoices.Concat([Ids, Topic]).Select(counter => new Write(counter, HasKey: true))
            )
            {
                await client.UntilSuccessAsync(() => client.WriteAsync(api, write));
            }
        });
        await WaitForWorkloadsAsync(deadline);
    }

    /// <summary>Ends the workloads at once. Their pending attempts are recorded with an unknown outcome.</summary>
    public async Task AbortAsync()
    {
        await _abort.CancelAsync();
        await Task.WhenAny(
            Task.WhenAll(_workloads.Select(workload => workload.Task)),
            Task.Delay(5 * IApi.Timeout, CancellationToken.None)
        );
    }

    public void Dispose() => _abort.Dispose();

    private async Task WaitForWorkloadsAsync(CancellationToken deadline)
    {
        foreach (var (client, task) in _workloads)
        {
            await Retry.UntilSuccessAsync($"The workload {client.Name}", () => task, deadline);
        }
    }

    private void Start(string name, Func<WorkloadClient, Task> workload)
    {
        var client = new WorkloadClient(name, this);
        _workloads.Add((client, Task.Run(RunAsync)));

        async Task RunAsync()
        {
            try
            {
                await workload(client);
            }
            catch (Exception error) when (!_abort.IsCancellationRequested)
            {
                history.Add(new Crash(history.Now, $"the workload {name} failed: {error}"));
            }
        }
    }
}
