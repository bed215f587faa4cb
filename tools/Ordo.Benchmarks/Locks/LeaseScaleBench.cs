using System.Diagnostics;
using Grpc.Net.Client;
using Ordo.CommandLine;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Benchmarks.Locks;

/// <summary>Keeps many leases alive, measures their memory, and checks that they expire only when abandoned.</summary>
internal sealed class LeaseScaleBench(LockCluster cluster, int leaseCount, TimeSpan ttl) : IDisposable
{
    private const double KeepAliveDurationInTtls = 2.5;
    private const double BytesPerMebibyte = 1024 * 1024;

    private static readonly TimeSpan ExpiryTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly GrpcChannel[] _channels =
    [
        .. cluster.Members.Select(member =>
            GrpcChannel.ForAddress(member.ApiAddress.Url, new() { ThrowOperationCanceledOnCancellation = true })
        ),
    ];

    public static CliCommand CreateCommand()
    {
        var leases = CliOptions.IntegerOption(
            "--leases",
            "The number of leases. Default 100000.",
            1,
            StateLimits.Default.MaxLeases
        );
        var ttl = CliOptions.SecondsOption("--ttl", "The TTL of the leases. Default 30.", 1, 3600);
        var command = new CliCommand(
            "leases",
            "Keeps many leases alive for more than two TTLs, measures their memory on each member, and counts those "
                + "that expire. Then stops the keep-alives, and waits until all leases have expired.",
            $"{BenchmarkCommands.CommandLinePrefix} leases --leases 100000 --ttl 30"
        )
        {
            leases,
            ttl,
        };
        return LockCluster.AddOptionsAndAction(command, async (parsed, cluster, stop) =>
        {
            using var bench = new LeaseScaleBench(
                cluster,
                (int)(parsed.GetValue(leases) ?? 100_000),
                parsed.GetValue(ttl) ?? TimeSpan.FromSeconds(30)
            );
            await bench.RunAsync(stop);
        });
    }

    public void Dispose() => Array.ForEach(_channels, channel => channel.Dispose());

    private async Task RunAsync(CancellationToken stop)
    {
        await WarmUpAsync(stop);
        var before = await MeasureMemoryAsync(stop);
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var batches = new List<LeaseBatch>();
        var keepAlives = new List<Task>();
        var stopwatch = Stopwatch.StartNew();
        for (var remaining = leaseCount; remaining > 0; remaining -= LeaseRules.MaxLeasesPerRenewal)
        {
            var batch = new LeaseBatch(
                new LeaseService.LeaseServiceClient(_channels[batches.Count % _channels.Length]),
                ttl
            );
            await batch.GrantAsync(Math.Min(remaining, LeaseRules.MaxLeasesPerRenewal), stop);
            batches.Add(batch);
            keepAlives.Add(batch.KeepAliveAsync(end.Task, stop));
        }

        Console.Out.WriteLine($"Granted {leaseCount} leases in {stopwatch.Elapsed.TotalSeconds:F1} s.");
        await Task.Delay(ttl * KeepAliveDurationInTtls, stop);
        WriteMemoryTable(before, await MeasureMemoryAsync(stop), await cluster.FindLeaderIndexAsync(stop));
        end.SetResult();
        await Task.WhenAll(keepAlives);
        ReportExpiries(batches);

        stopwatch.Restart();
        await WaitUntilAllExpiredAsync(stop);
        Console.Out.WriteLine($"Without keep-alives, all had expired after {stopwatch.Elapsed.TotalSeconds:F1} s.");
    }

    /// <summary>Makes the members load their code. It uses only one lease each, so that no table grows early.</summary>
    private async Task WarmUpAsync(CancellationToken stop)
    {
        foreach (var channel in _channels)
        {
            var batch = new LeaseBatch(new LeaseService.LeaseServiceClient(channel), TimeSpan.FromSeconds(1));
            await batch.GrantAsync(count: 1, stop);
            await batch.KeepAliveAsync(end: Task.CompletedTask, stop);
        }

        await WaitUntilAllExpiredAsync(stop);
    }

    private async Task WaitUntilAllExpiredAsync(CancellationToken stop)
    {
        var client = new LeaseService.LeaseServiceClient(_channels[0]);
        var stopwatch = Stopwatch.StartNew();
        while ((await client.ListLeasesAsync(new ListLeasesRequest(), cancellationToken: stop)).Leases.Count > 0)
        {
            if (stopwatch.Elapsed > ttl + ExpiryTimeout)
            {
                throw new CommandException($"Leases still exist {stopwatch.Elapsed.TotalSeconds:F0} s after renewal.");
            }

            await Task.Delay(PollInterval, stop);
        }
    }

    private async Task<List<MemoryUse>> MeasureMemoryAsync(CancellationToken stop)
    {
        var results = new List<MemoryUse>();
        foreach (var member in cluster.Members)
        {
            // Read the resident memory first, because the probe's garbage collection can reduce it.
            using var process = Process.GetProcessById(member.ProcessId!.Value);
            results.Add(
                new MemoryUse(
                    process.WorkingSet64,
                    await ProcessProbe.ReadAsync(process.Id, ProcessMetric.LiveBytes, stop)
                )
            );
        }

        return results;
    }

    private void WriteMemoryTable(List<MemoryUse> before, List<MemoryUse> after, int leader)
    {
        var table = new TextTable("member", "live heap B/lease", "resident B/lease", "resident MiB");
        for (var i = 0; i < after.Count; i++)
        {
            table.AddRow(
                i == leader ? $"{i + 1} (leader)" : $"{i + 1}",
                $"{(after[i].LiveHeapBytes - before[i].LiveHeapBytes) / leaseCount}",
                $"{(after[i].ResidentBytes - before[i].ResidentBytes) / leaseCount}",
                $"{after[i].ResidentBytes / BytesPerMebibyte:F0}"
            );
        }

        table.WriteToConsole();
        Console.Out.WriteLine(
            "B/lease is the growth of the whole process, including log entries and buffers. The live heap is measured "
                + "after a full garbage collection. Resident memory also includes garbage and compiled code."
        );
    }

    private void ReportExpiries(List<LeaseBatch> batches)
    {
        var expiredCount = batches.Sum(batch => batch.ExpiredCount);
        Console.Out.WriteLine(
            $"{expiredCount} leases expired in {KeepAliveDurationInTtls} TTLs of {ttl.TotalSeconds} s. Renewals were "
                + $"at most {batches.Max(batch => batch.LongestRenewalInterval).TotalSeconds:F1} s apart, and "
                + $"{batches.Sum(batch => batch.FailedKeepAliveCount)} keep-alives failed."
        );
        if (expiredCount > 0)
        {
            throw new CommandException("Leases expired while the benchmark was renewing them.");
        }
    }

    private readonly record struct MemoryUse(long ResidentBytes, long LiveHeapBytes);
}
