using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>What a member needs for what it has given.</summary>
/// <param name="Id">Its number.</param>
/// <param name="ResidentBytes">Its resident memory when all ids were given.</param>
/// <param name="DiskBytes">What its directory then takes.</param>
/// <param name="ReadyMs">How long it took from its new start, after a kill, until it was ready.</param>
internal sealed record RestartUse(int Id, double ResidentBytes, long DiskBytes, double ReadyMs);

/// <summary>What came of it all.</summary>
/// <param name="Ids">How many ids were given and checked.</param>
/// <param name="Seconds">How long that took.</param>
/// <param name="Members">The members.</param>
internal sealed record RestartResult(int Ids, double Seconds, IReadOnlyList<RestartUse> Members);

/// <summary>
/// Gives many ids; then looks at the memory of each member, kills it, and waits until it is ready again.
/// </summary>
internal static class RestartBench
{
    private const int CallersPerMember = 64;
    private const int ShownEach = 10_000;
    private const double Mebi = 1024 * 1024;

    /// <summary>Runs it on a cluster of its own, which is gone afterwards.</summary>
    /// <exception cref="CommandException">
    /// A member does not start, or an id was lost or doubled over all the restarts.
    /// </exception>
    /// <exception cref="OperationCanceledException">It was stopped.</exception>
    public static async Task<RestartResult> RunAsync(int ids, int members, string? data, CancellationToken stop)
    {
        using var progress = new ProgressLine();
        progress.Show("starting the members");
        using var directory = TemporaryDirectory.Create(data, mustBeDisk: true);
        await using var cluster = await TemporaryCluster.StartAsync(
            Path.Combine(directory.Path, "ordo"),
            members,
            stop
        );
        var benched = BenchMember.Of(cluster);
        await using var load = new OrdoLoad(benched, count: 1);
        await load.LeaderAsync(stop);
        var recorder = new Recorder(Math.Max(1, ids), CallersPerMember * members);
        var began = Stopwatch.GetTimestamp();
        load.Begin();
        var callers = new ParallelOptions
        {
            MaxDegreeOfParallelism = CallersPerMember * members,
            CancellationToken = stop,
        };
        await Parallel.ForEachAsync(Enumerable.Range(0, ids), callers, async (number, _) =>
        {
            recorder.Add(await load.AskAsync(number % members), TimeSpan.Zero);
            if (number % ShownEach == 0)
            {
                progress.Show($"{number} of {ids} ids");
            }
        });
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;

        var uses = new List<RestartUse>();
        foreach (var (member, before) in cluster.Members.Zip(benched))
        {
            progress.Show($"member {member.Id} is killed and started again");
            var resident = OrdoLoad.MetricsOf(before).GetValueOrDefault("process_resident_memory_bytes");
            var files = new DirectoryInfo(cluster.DirectoryOf(member)).EnumerateFiles("*", SearchOption.AllDirectories);
            var disk = files.Sum(file => file.Length);
            await cluster.KillAsync(member);
            var started = Stopwatch.GetTimestamp();
            cluster.StartMember(member);
            await cluster.ReadyAsync(member, stop);
            uses.Add(new RestartUse(member.Id, resident, disk, Stopwatch.GetElapsedTime(started).TotalMilliseconds));
        }

        recorder.Add(await load.AskAsync(0), TimeSpan.Zero);
        return recorder.Fault(step: 1) is { } fault
            ? throw new CommandException($"An id was lost or doubled: {fault}.")
            : new RestartResult(recorder.Count, seconds, uses);
    }

    /// <summary>For people.</summary>
    public static void WriteText(RestartResult result)
    {
        var table = new TextTable("member", "RSS MiB", "disk MiB", "ready ms");
        foreach (var member in result.Members)
        {
            table.Add(
                $"{member.Id}",
                $"{member.ResidentBytes / Mebi:F0}",
                $"{member.DiskBytes / Mebi:F0}",
                $"{member.ReadyMs:F0}"
            );
        }

        table.Write();
        Console.Out.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{result.Ids} ids, all but the last of them in {result.Seconds:F1} s; none was lost or doubled, the restarts included."
            )
        );
    }

    /// <summary>For programs.</summary>
    public static void WriteJson(RestartResult result) =>
        Console.Out.WriteLine(
            JsonSerializer.Serialize(
                new
                {
                    ids = result.Ids,
                    seconds = Math.Round(result.Seconds, 3),
                    members = result.Members.Select(member => new
                    {
                        id = member.Id,
                        residentBytes = member.ResidentBytes,
                        diskBytes = member.DiskBytes,
                        readyMs = Math.Round(member.ReadyMs, 1),
                    }),
                }
            )
        );
}
