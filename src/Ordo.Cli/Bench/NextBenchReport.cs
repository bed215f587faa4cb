using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>Prints what <c>ordo bench next</c> measured.</summary>
internal static class NextBenchReport
{
    private const double Mega = 1e6;
    private const double Mebi = 1024 * 1024;

    public static void WriteText(NextBenchResult result)
    {
        WriteRuns(result.Runs);
        var members = new TextTable("member", "flushes", "MB flushed", "file system", "RSS MiB");
        foreach (var member in result.Members)
        {
            members.Add(
                $"{member.Id}",
                $"{member.Flushes:F0}",
                $"{member.FlushedBytes / Mega:F1}",
                member.FileSystem ?? "-",
                $"{member.ResidentBytes / Mebi:F0}"
            );
        }

        members.Write();
        WriteChecked(result.Runs);
    }

    public static void WriteJson(NextBenchResult result) =>
        Console.Out.WriteLine(
            JsonSerializer.Serialize(
                new
                {
                    results = result.Runs.Rows.Select(run => Fields(run, result.Runs.Count)),
                    members = result.Members.Select(member => new
                    {
                        id = member.Id,
                        flushes = member.Flushes,
                        flushedBytes = member.FlushedBytes,
                        fileSystem = member.FileSystem,
                        residentBytes = member.ResidentBytes,
                    }),
                    checkedIds = result.Runs.CheckedIds,
                    faults = result.Runs.Faults,
                }
            )
        );

    /// <summary>The table of the runs, and what a reader of it has to know.</summary>
    public static void WriteRuns(BestRuns runs)
    {
        var table = new TextTable("callers", "ids/s", "p50 ms", "p99 ms", "flushes", "CPU µs", "B", "own µs", "own B");
        foreach (var run in runs.Rows)
        {
            table.Add(
                Callers(run.Plan) + (run.Remarks.Count > 0 ? " *" : ""),
                $"{run.PerSecond * runs.Count:F0}",
                $"{run.P50Ms:F2}",
                $"{run.P99Ms:F2}",
                PerId(run.Members.Flushes, "F2"),
                PerId(run.Members.Cpu?.TotalMicroseconds, "F1"),
                PerId(run.Members.Bytes, "F0"),
                PerId(run.ClientCpu.TotalMicroseconds, "F1"),
                PerId(run.ClientBytes, "F0")
            );

            string PerId(double? total, string format) =>
                total is { } sum ? (sum / run.Requests / runs.Count).ToString(format) : "-";
        }

        table.Write();
        Console.Out.WriteLine(
            "For each id: flushes, processor time and bytes allocated of all members; own: the same of this process, which called."
        );
        foreach (var (run, remark) in runs.Rows.SelectMany(run => run.Remarks.Select(remark => (run, remark))))
        {
            Console.Out.WriteLine($"* {Callers(run.Plan)} callers: {remark}.");
        }
    }

    public static void WriteChecked(BestRuns runs)
    {
        if (runs.Faults.Count == 0)
        {
            Console.Out.WriteLine($"No id was lost or doubled: {runs.CheckedIds} ids checked, warm-up included.");
        }
    }

    /// <summary>A run as programs read it.</summary>
    public static object Fields(LoadResult run, int count)
    {
        var ids = (double)run.Requests * count;
        return new
        {
            callers = run.Plan.Callers,
            at = run.Plan.At,
            count,
            idsPerSecond = Rounded(ids / run.Seconds),
            p50Ms = Rounded(run.P50Ms),
            p99Ms = Rounded(run.P99Ms),
            ids,
            seconds = Rounded(run.Seconds),
            flushesPerId = Rounded(run.Members.Flushes / ids),
            memberCpuMicrosPerId = Rounded(run.Members.Cpu?.TotalMicroseconds / ids),
            memberBytesPerId = Rounded(run.Members.Bytes / ids),
            clientCpuMicrosPerId = Rounded(run.ClientCpu.TotalMicroseconds / ids),
            clientBytesPerId = Rounded(run.ClientBytes / ids),
            remarks = run.Remarks,
        };
    }

    /// <summary>How many callers there were, and where when it was one.</summary>
    public static string Callers(LoadPlan plan) =>
        plan.At == LoadPlan.All ? $"{plan.Callers}" : $"{plan.Callers} {plan.At}";

    private static double? Rounded(double? value) => value is { } number ? Math.Round(number, 3) : null;
}
