using Ordo.Client;

namespace Ordo.FaultInjector;

/// <summary>The clients of one cluster, from its bootstrap or restore until the next restore.</summary>
/// <remarks>
/// A restore undoes recent writes to topics and nodes, so each set uses new ones. The sequences and the lock keep their
/// names, because their numbers and tokens must not repeat even after a restore.
/// </remarks>
internal sealed class WorkloadSet(Cluster cluster, History history, Func<DateOnly> today) : IDisposable
{
    private const int MaxPauseMs = 60;

    private readonly CancellationTokenSource _abort = new();
    private readonly List<(string Name, Task Task)> _workloads = [];
    private volatile bool _isStopping;

    public Cluster Cluster => cluster;

    public History History => history;

    public Counter Ids { get; } = new Counter.Sequence("ids");

    public Counter Topic { get; } = new Counter.Topic($"messages-{cluster.Number}");

    public Counter FencedTopic { get; } = new Counter.Topic($"fenced-{cluster.Number}");

    public Counter ReplicaTopic { get; } = new Counter.Topic($"replica-{cluster.Number}");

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
            .CreateAsync(new NumberFormat(Counter.Invoices.Format, NumberPeriod.Day));
        await admin.GetTopic(Topic.Name).CreateAsync();
        await admin.GetTopic(FencedTopic.Name).CreateAsync();
        await admin.Tree.CreateAsync(Node.Name);

        var user = cluster.Application;
        Func<Counter>[] keyedCounters = [() => Ids, () => Topic, PickInvoices];
        for (var number = 1; number <= 2; number++)
        {
            Start($"http-{number}", client =>
                CounterWorkload.RunAsync(client, new HttpApi(cluster, user), [.. keyedCounters, () => Node])
            );
            Start($"grpc-{number}", client =>
                CounterWorkload.RunAsync(client, new GrpcApi(cluster, user), keyedCounters)
            );
            Start($"dotnet-{number}", client =>
                CounterWorkload.RunAsync(client, new DotNetApi(cluster, user), [.. keyedCounters, () => Node])
            );
            Start($"replica-{number}", ReplicaWorkload.RunAsync);
            Start($"dotnet-lock-{number}", LockWorkloads.RunDotNetAsync);
        }

        Start("zookeeper", client => CounterWorkload.RunAsync(client, new ZooKeeperApi(cluster, user), [() => Node]));
        Start("http-lock", LockWorkloads.RunHttpAsync);
        Start("dotnet-consumer", ConsumerWorkloads.RunDotNetAsync);
        Start("http-consumer", ConsumerWorkloads.RunHttpAsync);
        Start("dotnet-watch", WatchWorkloads.RunDotNetAsync);
        Start("zookeeper-watch", WatchWorkloads.RunZooKeeperAsync);
        Start("revoked-users", revokedUsers.RunAsync);
    }

    /// <summary>Waits a short random time, which limits the load.</summary>
    public Task PauseAsync() => Task.Delay(Random.Shared.Milliseconds(1, MaxPauseMs), Aborted);

    /// <summary>Lets every workload complete its work. Then reads the counters, which reveals lost writes.</summary>
    /// <exception cref="TimeoutException">A workload or a read was still running at the deadline.</exception>
    public async Task StopAsync(CancellationToken deadline)
    {
        _isStopping = true;
        await WaitForWorkloadsAsync(deadline);
        Start("final-reader", async client =>
        {
            await using var api = new HttpApi(cluster, cluster.Application);
            var invoices = Enumerable.Range(0, 3).Select(age => new Counter.Invoices(today().AddDays(-age)));
            foreach (var counter in invoices.Concat([Ids, Topic, FencedTopic, ReplicaTopic, Node]))
            {
                await client.ReadUntilSuccessAsync(api, counter);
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

    /// <summary>Invoices are dated up to two days back, so that several periods are in use at once.</summary>
    private Counter.Invoices PickInvoices() => new(today().AddDays(-Random.Shared.Next(3)));

    private async Task WaitForWorkloadsAsync(CancellationToken deadline)
    {
        foreach (var (name, task) in _workloads)
        {
            await Retry.UntilSuccessAsync($"The workload {name}", () => task, deadline);
        }
    }

    private void Start(string name, Func<WorkloadClient, Task> workload)
    {
        _workloads.Add((name, Task.Run(RunAsync)));

        async Task RunAsync()
        {
            try
            {
                await workload(new WorkloadClient(name, this));
            }
            catch (Exception error) when (!_abort.IsCancellationRequested)
            {
                history.Add(new Crash(history.Now, $"the workload {name} failed: {error}"));
            }
        }
    }
}
