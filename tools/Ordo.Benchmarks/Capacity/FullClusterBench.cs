using System.CommandLine;
using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Capacity;

/// <summary>
/// Lets an ordinary user fill a cluster with default settings until a request is rejected. Then checks that the full
/// members survive snapshots, a backup and a snapshot transfer under load, within the memory of their container.
/// </summary>
/// <param name="Rounds">
/// How many times to compare the throughput of document numbers with that of an empty cluster.
/// </param>
internal sealed record FullClusterBench(FillWorkload Workload, long ContainerBytes, int Rounds)
{
    public const string CommandName = "full-cluster";

    private const int LoadMessageBytes = 100_000;
    private const long LoadBytesPerSecond = 10 * CapacityCluster.Mebibyte;

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromMinutes(10);

    private long _sentCount;
    private long _addedCount;

    /// <summary>In a container, .NET limits the heap to 75 percent of the memory.</summary>
    private long HeapBytes => ContainerBytes / 4 * 3;

    public static CliCommand CreateCommand()
    {
        var fill = new Option<string>("--fill")
        {
            Description = "The kind of data. Default numbers.",
            DefaultValueFactory = _ => "numbers",
        };
        fill.AcceptOnlyFromAmong([.. FillWorkload.ByName.Keys]);
        var container = CliOptions.IntegerOption(
            "--container-mib",
            "The memory of each member. Default 2048.",
            256,
            65_536
        );
        var rounds = CliOptions.IntegerOption("--rounds", "Throughput rounds with --fill numbers. Default 7.", 0, 100);
        var data = BenchCommand.CreateDataDirectoryOption();
        var command = new CliCommand(
            CommandName,
            "Fills a cluster with one kind of data. Measures the capacity, the throughput when 90% full, the peak "
                + "memory during a backup and a snapshot transfer, and the restart time after SIGKILL.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName} --fill numbers --container-mib 2048"
        )
        {
            fill,
            container,
            rounds,
            data,
        };
        command.SetAction(parsed =>
        {
            var kind = parsed.GetRequiredValue(fill);
            var bench = new FullClusterBench(
                FillWorkload.ByName[kind],
                (parsed.GetValue(container) ?? 2048) * CapacityCluster.Mebibyte,
                kind == "numbers" ? (int)(parsed.GetValue(rounds) ?? 7) : 0
            );
            return BenchCommand.RunUntilDoneOrInterruptedAsync(stop => bench.RunAsync(parsed.GetValue(data), stop));
        });
        return command;
    }

    private async Task RunAsync(string? dataDirectory, CancellationToken stop)
    {
        // The members inherit this limit. It does not affect this process, whose runtime has already started.
        Environment.SetEnvironmentVariable("DOTNET_GCHeapHardLimit", $"{HeapBytes:x}");
        using var directory = TemporaryDirectory.Create(dataDirectory, requireDisk: true);
        await using var cluster = await CapacityCluster.StartAsync(Path.Combine(directory.Path, "full"), stop);
        await cluster.ReportIdleMemoryAsync(stop);
        await using var user = await cluster.CreateUserAsync(stop);
        await cluster.Client.GetNode($"/{FillWorkload.ResourceName}").CreateAsync(cancellationToken: stop);
        if (Workload.Format is { } format)
        {
            await cluster.Client.GetSequence(FillWorkload.ResourceName).CreateAsync(format, stop);
        }

        if (Rounds > 0)
        {
            await CompareThroughputAsync(cluster, user, Path.Combine(directory.Path, "empty"), stop);
        }

        await PauseProbe.ReportPausesAsync(cluster, () => FillAsync(user, long.MaxValue, stop), stop);
        Console.Out.WriteLine($"The user stored {_addedCount:N0} {Workload.Unit} before the cluster rejected more.");
        CheckMemory(cluster);

        // Restart now, while the logs hold the workload's own commands. The later load would be quicker to replay.
        await cluster.ReportRestartsAsync(stop);
        await TransferSnapshotUnderLoadAsync(cluster, stop);
        CheckMemory(cluster);
    }

    private void CheckMemory(CapacityCluster cluster)
    {
        cluster.ReportMemory();
        if (cluster.GetPeakResidentBytes() > ContainerBytes)
        {
            throw new CommandException("A member has used more memory than its container would allow.");
        }
    }

    /// <summary>Sends requests until a total count is reached, or until the cluster is full.</summary>
    private async Task FillAsync(OrdoClient user, long totalCount, CancellationToken stop)
    {
        var callers = Task.WhenAll(Enumerable.Range(0, Workload.CallerCount).Select(_ => RunCallerAsync()));
        while (await Task.WhenAny(callers, Task.Delay(TimeSpan.FromSeconds(10), stop)) != callers)
        {
            stop.ThrowIfCancellationRequested();
            await Console.Error.WriteLineAsync($"Filling: {Interlocked.Read(ref _addedCount):N0} {Workload.Unit}");
        }

        await callers;

        async Task RunCallerAsync()
        {
            try
            {
                while (!stop.IsCancellationRequested && Interlocked.Read(ref _sentCount) < totalCount)
                {
                    await Workload.AddAsync(user, Interlocked.Increment(ref _sentCount) - 1);
                    Interlocked.Increment(ref _addedCount);
                }
            }
            catch (OrdoRejectedException full) when (full.ErrorCode == OrdoErrorCode.QuotaExceeded)
            {
                // The cluster is full.
            }
        }
    }

    /// <summary>
    /// Alternates between an empty cluster and one whose user is at 85 percent of the limit. Each round adds another 10
    /// percent to the same register in a second period, and then archives that period.
    /// </summary>
    private async Task CompareThroughputAsync(
        CapacityCluster full,
        OrdoClient user,
        string path,
        CancellationToken stop
    )
    {
        const int sampleCount = 20_000;
        await FillAsync(user, sampleCount, stop);
        var capacity = _addedCount / await full.GetUserFractionUsedAsync(stop);
        await FillAsync(user, (long)(0.85 * capacity), stop);

        await using var empty = await CapacityCluster.StartAsync(path, stop);
        await using var emptyUser = await empty.CreateUserAsync(stop);
        await empty.Client.GetSequence(FillWorkload.ResourceName).CreateAsync(Workload.Format!, stop);
        var requestCount = (int)(0.1 * capacity);
        await MeasureRateAsync(empty, emptyUser, requestCount, stop); // This round warms up the new members.
        var ratios = new List<double>();
        for (var round = 1; round <= Rounds; round++)
        {
            var emptyRate = await MeasureRateAsync(empty, emptyUser, requestCount, stop);
            var fullRate = await MeasureRateAsync(full, user, requestCount, stop);
            ratios.Add(fullRate / emptyRate);
            Console.Out.WriteLine($"Round {round}: {fullRate:F0} numbers/s when 90% full, {emptyRate:F0} when empty.");
        }

        Console.Out.WriteLine(
            $"Throughput relative to an empty cluster: median {BenchmarkComparison.Median(ratios):F2} "
                + $"({ratios.Min():F2} to {ratios.Max():F2})."
        );
    }

    private async Task<double> MeasureRateAsync(
        CapacityCluster cluster,
        OrdoClient user,
        int count,
        CancellationToken stop
    )
    {
        const string period = "2027";
        var date = new DateOnly(2027, 1, 1);
        var admin = cluster.Client.GetSequence(FillWorkload.ResourceName);
        var retention = (await admin.GetAsync(cancellationToken: stop))!.KeyRetention;

        // With a short retention, archiving frees the keys too.
        await admin.UpdateAsync(new SequenceUpdate { KeyRetention = TimeSpan.FromSeconds(1) }, stop);
        var sequence = user.GetSequence(FillWorkload.ResourceName);
        var options = new ParallelOptions { MaxDegreeOfParallelism = Workload.CallerCount, CancellationToken = stop };
        var fractionBefore = await cluster.GetUserFractionUsedAsync(stop);
        var clock = Stopwatch.StartNew();
        await Parallel.ForAsync(0, count, options, async (_, token) =>
            await sequence.NextNumberAsync(date, $"{Guid.NewGuid()}", cancellationToken: token)
        );
        var rate = count / clock.Elapsed.TotalSeconds;

        await Task.Delay(TimeSpan.FromSeconds(2), stop);
        var page = await admin
            .ListEntryPagesAsync(new RegisterFilter { Period = period }, cancellationToken: stop)
            .FirstAsync(stop);
        await admin.ArchiveEntriesAsync(page.Position!.Value, period, stop);
        await admin.UpdateAsync(new SequenceUpdate { KeyRetention = retention }, stop);
        while (await cluster.GetUserFractionUsedAsync(stop) > fractionBefore + 0.001)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), stop);
        }

        return rate;
    }

    /// <summary>
    /// Keeps a follower down until the leader has discarded the log that it needs. The follower then loads its own full
    /// state and receives a second one, while the load continues and a backup is taken.
    /// </summary>
    private async Task TransferSnapshotUnderLoadAsync(CapacityCluster cluster, CancellationToken stop)
    {
        var topic = cluster.Client.GetTopic("load");
        await topic.CreateAsync(new TopicOptions { Retention = new TopicRetention { MaxMessages = 1 } }, stop);
        var follower = cluster
            .Members.Index()
            .First(member => GetMetric(member.Item, "ordo_leader") != member.Index + 1)
            .Index;
        await cluster.KillAsync(follower);
        Console.Out.WriteLine($"Publishing 10 MiB/s while member {follower + 1} is down.");
        var clock = Stopwatch.StartNew();
        await PublishWhileAsync(topic, () => clock.Elapsed.TotalSeconds * LoadBytesPerSecond < HeapBytes / 2, stop);

        clock.Restart();
        var recovery = Task.WhenAll(
            cluster.Client.Admin.BackupAsync(Stream.Null, cancellationToken: stop),
            RestartFollowerAsync()
        );
        await PublishWhileAsync(topic, () => !recovery.IsCompleted, stop);
        await recovery;
        Console.Out.WriteLine(
            $"A backup and the snapshot transfer were complete after {clock.Elapsed.TotalSeconds:F0} s."
        );

        async Task RestartFollowerAsync()
        {
            await cluster.RestartAsync(follower, stop);
            while (GetMetric(cluster.Members[follower], "ordo_snapshots_received_total") == 0)
            {
                if (clock.Elapsed > CatchUpTimeout)
                {
                    throw new CommandException($"Member {follower + 1} has not received a snapshot.");
                }

                await Task.Delay(TimeSpan.FromSeconds(1), stop);
            }
        }
    }

    private static async Task PublishWhileAsync(ITopic topic, Func<bool> condition, CancellationToken stop)
    {
        var message = new byte[LoadMessageBytes];
        var clock = Stopwatch.StartNew();
        for (var sentBytes = 0L; condition(); sentBytes += message.Length)
        {
            var wait = TimeSpan.FromSeconds((double)sentBytes / LoadBytesPerSecond) - clock.Elapsed;
            await Task.Delay(wait > TimeSpan.Zero ? wait : TimeSpan.Zero, stop);
            await topic.PublishAsync(message, cancellationToken: stop);
        }
    }

    private static double GetMetric(BenchMember member, string name) => OrdoWorkload.FetchMetrics(member)[name];
}
