using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>What a member needs for what it has given.</summary>
/// <param name="MemberId">Its number.</param>
/// <param name="ResidentMemoryBytes">Its resident memory when all ids were given.</param>
/// <param name="DataDirectoryBytes">What its directory then takes.</param>
/// <param name="TimeToReadyMs">How long it took from its new start, after a kill, until it was ready.</param>
internal sealed record MemberRestartResult(
    int MemberId,
    double ResidentMemoryBytes,
    long DataDirectoryBytes,
    double TimeToReadyMs
);

/// <summary>What came of it all.</summary>
/// <param name="IssuedIdCount">How many ids were given and checked.</param>
/// <param name="IdIssuingSeconds">How long that took.</param>
/// <param name="MemberResults">The members.</param>
internal sealed record RestartBenchResult(
    int IssuedIdCount,
    double IdIssuingSeconds,
    IReadOnlyList<MemberRestartResult> MemberResults
);

/// <summary>
/// Gives many ids; then looks at the memory of each member, kills it, and waits until it is ready again.
/// </summary>
internal static class RestartBench
{
    private const int CallersPerMember = 64;
    private const int IdsPerProgressUpdate = 10_000;
    private const double BytesPerMebibyte = 1024 * 1024;

    /// <summary>Runs it on a cluster of its own, which is gone afterwards.</summary>
    /// <exception cref="CommandException">
    /// A member does not start, or an id was lost or duplicated over all the restarts.
    /// </exception>
    /// <exception cref="OperationCanceledException">It was stopped.</exception>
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
                progress.Show($"{number} of {ids} ids");
            }
        });
        var seconds = Stopwatch.GetElapsedTime(startedAt).TotalSeconds;

        var memberResults = new List<MemberRestartResult>();
        foreach (var (member, benchMember) in cluster.Members.Zip(benchMembers))
        {
            progress.Show($"member {member.Id} is killed and started again");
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

    /// <summary>For people.</summary>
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
                $"{result.IssuedIdCount} ids, all but the last of them in {result.IdIssuingSeconds:F1} s; none was lost or duplicated, the restarts included."
            )
        );
    }

    /// <summary>For programs.</summary>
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
