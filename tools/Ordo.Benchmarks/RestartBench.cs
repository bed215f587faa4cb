using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>The resource use and restart time of one member.</summary>
/// <param name="MemberId">The member's ID.</param>
/// <param name="ResidentMemoryBytes">The resident memory after the IDs were issued.</param>
/// <param name="DataDirectoryBytes">The size of the data directory after the IDs were issued.</param>
/// <param name="TimeToReadyMs">The time from restarting the killed member until it was ready.</param>
internal sealed record MemberRestartResult(
    int MemberId,
    double ResidentMemoryBytes,
    long DataDirectoryBytes,
    double TimeToReadyMs
);

/// <summary>The result of the restart benchmark.</summary>
/// <param name="IssuedIdCount">The number of IDs that were issued and checked.</param>
/// <param name="IdIssuingSeconds">The time that it took to issue the IDs.</param>
/// <param name="MemberResults">The results for each member.</param>
internal sealed record RestartBenchResult(
    int IssuedIdCount,
    double IdIssuingSeconds,
    IReadOnlyList<MemberRestartResult> MemberResults
);

/// <summary>Issues IDs, and then measures each member's memory use and its restart time after SIGKILL.</summary>
internal static class RestartBench
{
    private const int CallersPerMember = 64;
    private const int IdsPerProgressUpdate = 10_000;
    private const double BytesPerMebibyte = 1024 * 1024;

    /// <summary>Runs the benchmark on a temporary cluster.</summary>
    /// <exception cref="CommandException">A member failed to start, or an ID was lost or duplicated.</exception>
    /// <exception cref="OperationCanceledException">The benchmark was canceled.</exception>
    public static async Task<RestartBenchResult> RunAsync(
        int ids,
        int members,
        string? dataDirectory,
        CancellationToken stop
    )
    {
        using var progress = new ProgressLine();
        progress.Show("starting the members");
        using var directory = TemporaryDirectory.Create(dataDirectory, requireDisk: true);
        await using var cluster = await TemporaryCluster.StartAsync(
            Path.Combine(directory.Path, "ordo"),
            members,
            stop
        );
        var benchMembers = BenchMember.FromCluster(cluster);
        await using var workload = new OrdoWorkload(benchMembers, idsPerRequest: 1);
        await workload.FindLeaderIndexAsync(stop);
        var recorder = new IdAndLatencyRecorder(Math.Max(1, ids), CallersPerMember * members);
        var startedAt = Stopwatch.GetTimestamp();
        workload.RestartIdNumberingForNewRun();
        var parallelOptions = new ParallelOptions
        {
            MaxDegreeOfParallelism = CallersPerMember * members,
            CancellationToken = stop,
        };
        await Parallel.ForEachAsync(Enumerable.Range(0, ids), parallelOptions, async (number, _) =>
        {
            recorder.Add(await workload.RequestIdsAsync(number % members), TimeSpan.Zero);
            if (number % IdsPerProgressUpdate == 0)
            {
                progress.Show($"{number} of {ids} IDs");
            }
        });
        var seconds = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;

        var memberResults = new List<MemberRestartResult>();
        foreach (var (member, benchMember) in cluster.Members.Zip(benchMembers))
        {
            progress.Show($"killing and restarting member {member.Id}");
            var resident = OrdoWorkload.FetchMetrics(benchMember).GetValueOrDefault("process_resident_memory_bytes");
            var files = new DirectoryInfo(cluster.GetDataDirectory(member)).EnumerateFiles(
                "*",
                SearchOption.AllDirectories
            );
            var disk = files.Sum(file => file.Length);
            await cluster.KillMemberAsync(member);
            var restartedAt = Stopwatch.GetTimestamp();
            cluster.StartMember(member);
            await cluster.WaitUntilMemberReadyAsync(member, stop);
            memberResults.Add(
                new MemberRestartResult(
                    member.Id,
                    resident,
                    disk,
                    Stopwatch.GetElapsedTime(restartedAt).TotalMilliseconds
                )
            );
        }

        recorder.Add(await workload.RequestIdsAsync(0), TimeSpan.Zero);
        return recorder.FindMissingOrDuplicateId(step: 1) is { } violation
            ? throw new CommandException($"An ID was lost or duplicated: {violation}.")
            : new RestartBenchResult(recorder.Count, seconds, memberResults);
    }

    public static void WriteText(RestartBenchResult result)
    {
        var table = new TextTable("member", "RSS MiB", "disk MiB", "ready ms");
        foreach (var member in result.MemberResults)
        {
            table.AddRow(
                $"{member.MemberId}",
                $"{member.ResidentMemoryBytes / BytesPerMebibyte:F0}",
                $"{member.DataDirectoryBytes / BytesPerMebibyte:F0}",
                $"{member.TimeToReadyMs:F0}"
            );
        }

        table.WriteToConsole();
        Console.Out.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"Issued {result.IssuedIdCount - 1} IDs in {result.IdIssuingSeconds:F1} s, and one after the restarts. "
                    + $"None of the {result.IssuedIdCount} IDs was lost or duplicated."
            )
        );
    }

    public static void WriteJson(RestartBenchResult result) =>
        Console.Out.WriteLine(
            JsonSerializer.Serialize(
                new
                {
                    ids = result.IssuedIdCount,
                    seconds = Math.Round(result.IdIssuingSeconds, 3),
                    members = result.MemberResults.Select(member => new
                    {
                        id = member.MemberId,
                        residentBytes = member.ResidentMemoryBytes,
                        diskBytes = member.DataDirectoryBytes,
                        readyMs = Math.Round(member.TimeToReadyMs, 1),
                    }),
                }
            )
        );
}
