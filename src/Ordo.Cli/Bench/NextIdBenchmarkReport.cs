using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>Prints what <c>ordo bench next</c> measured.</summary>
internal static class NextIdBenchmarkReport
{
    private const double BytesPerMegabyte = 1e6;
    private const double BytesPerMebibyte = 1024 * 1024;

    public static void WriteText(NextIdBenchmarkResult result)
    {
        WriteRuns(result.Series);
        var members = new TextTable("member", "flushes", "MB flushed", "file system", "RSS MiB");
        foreach (var member in result.Members)
        {
            members.AddRow(
                $"{member.Id}",
                $"{member.Flushes:F0}",
                $"{member.FlushedBytes / BytesPerMegabyte:F1}",
                member.FileSystem ?? "-",
                $"{member.ResidentBytes / BytesPerMebibyte:F0}"
            );
        }

        members.Write();
        WriteVerificationSummary(result.Series);
    }

    public static void WriteJson(NextIdBenchmarkResult result) =>
        Console.Out.WriteLine(
            JsonSerializer.Serialize(
                new
                {
                    results = result.Series.BestResults.Select(run => ToJsonObject(run, result.Series.IdsPerRequest)),
                    members = result.Members.Select(member => new
                    {
                        id = member.Id,
                        flushes = member.Flushes,
                        flushedBytes = member.FlushedBytes,
                        fileSystem = member.FileSystem,
                        residentBytes = member.ResidentBytes,
                    }),
                    checkedIds = result.Series.CheckedIdCount,
                    violations = result.Series.Violations,
                }
            )
        );

    /// <summary>The table of the runs, and what a reader of it has to know.</summary>
    public static void WriteRuns(BenchmarkSeries series)
    {
        var table = new TextTable("callers", "ids/s", "p50 ms", "p99 ms", "flushes", "CPU µs", "B", "own µs", "own B");
        foreach (var run in series.BestResults)
        {
            table.AddRow(
                FormatCallers(run.Plan) + (run.Warnings.Count > 0 ? " *" : ""),
                $"{run.RequestsPerSecond * series.IdsPerRequest:F0}",
                $"{run.P50Ms:F2}",
                $"{run.P99Ms:F2}",
                FormatPerId(run.MemberUsage.Flushes, "F2"),
                FormatPerId(run.MemberUsage.CpuTime?.TotalMicroseconds, "F1"),
                FormatPerId(run.MemberUsage.AllocatedBytes, "F0"),
                FormatPerId(run.ClientCpuTime.TotalMicroseconds, "F1"),
                FormatPerId(run.ClientAllocatedBytes, "F0")
            );

            string FormatPerId(double? total, string format) =>
                total is { } sum ? (sum / run.MeasuredRequests / series.IdsPerRequest).ToString(format) : "-";
        }

        table.Write();
        Console.Out.WriteLine(
            "For each id: flushes, processor time and bytes allocated of all members; own: the same of this process, which called."
        );
        foreach (
            var (run, warning) in series.BestResults.SelectMany(run => run.Warnings.Select(warning => (run, warning)))
        )
        {
            Console.Out.WriteLine($"* {FormatCallers(run.Plan)} callers: {warning}.");
        }
    }

    public static void WriteVerificationSummary(BenchmarkSeries series)
    {
        if (series.Violations.Count == 0)
        {
            Console.Out.WriteLine($"No id was lost or doubled: {series.CheckedIdCount} ids checked, warm-up included.");
        }
    }

    /// <summary>A run as programs read it.</summary>
    public static object ToJsonObject(LoadResult run, int idsPerRequest)
    {
        var ids = (double)run.MeasuredRequests * idsPerRequest;
        return new
        {
            callers = run.Plan.CallerCount,
            target = run.Plan.Target,
            idsPerRequest,
            idsPerSecond = RoundToThreeDecimals(ids / run.Seconds),
            p50Ms = RoundToThreeDecimals(run.P50Ms),
            p99Ms = RoundToThreeDecimals(run.P99Ms),
            ids,
            seconds = RoundToThreeDecimals(run.Seconds),
            flushesPerId = RoundToThreeDecimals(run.MemberUsage.Flushes / ids),
            memberCpuMicrosPerId = RoundToThreeDecimals(run.MemberUsage.CpuTime?.TotalMicroseconds / ids),
            memberBytesPerId = RoundToThreeDecimals(run.MemberUsage.AllocatedBytes / ids),
            clientCpuMicrosPerId = RoundToThreeDecimals(run.ClientCpuTime.TotalMicroseconds / ids),
            clientBytesPerId = RoundToThreeDecimals(run.ClientAllocatedBytes / ids),
            warnings = run.Warnings,
        };
    }

    /// <summary>How many callers there were, and where when it was one.</summary>
    public static string FormatCallers(LoadPlan plan) =>
        plan.Target == LoadPlan.AllMembersTarget ? $"{plan.CallerCount}" : $"{plan.CallerCount} {plan.Target}";

    private static double? RoundToThreeDecimals(double? value) => value is { } number ? Math.Round(number, 3) : null;
}
