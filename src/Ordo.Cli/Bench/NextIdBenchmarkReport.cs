using System.Text.Json.Nodes;
using Ordo.Cli.Commands;
using Ordo.CommandLine;

namespace Ordo.Cli.Bench;

/// <summary>Prints what <c>ordo bench next</c> measured.</summary>
internal static class NextIdBenchmarkReport
{
    public static void WriteText(BenchmarkSeries series)
    {
        WriteResultsTable(series);
        WriteIdCheckSummary(series);
    }

    public static void WriteJson(BenchmarkSeries series) =>
        Console.Out.WriteLine(
            new JsonObject
            {
                ["results"] = new JsonArray([
                    .. series.MedianResultPerPlan.Select(run => ToJsonObject(run, series.IdsPerRequest)),
                ]),
                ["checkedIds"] = series.CheckedIdCount,
                ["violations"] = new JsonArray([.. series.IdViolations]),
            }.ToJsonString()
        );

    /// <summary>Prints the table of runs, followed by its legend and any warnings.</summary>
    public static void WriteResultsTable(BenchmarkSeries series)
    {
        var table = new TextTable("callers", "ids/s", "p50 ms", "p99 ms", "flushes", "CPU µs", "B", "own µs", "own B");
        foreach (var run in series.MedianResultPerPlan)
        {
            table.AddRow(
                FormatPlan(run.Plan) + (run.Warnings.Count > 0 ? " *" : ""),
                $"{run.RequestsPerSecond * series.IdsPerRequest:F0}",
                $"{run.P50Ms:F2}",
                $"{run.P99Ms:F2}",
                FormatPerId(run.TotalMemberResourceUsage.DiskFlushCount, "F2"),
                FormatPerId(run.TotalMemberResourceUsage.CpuTime?.TotalMicroseconds, "F1"),
                FormatPerId(run.TotalMemberResourceUsage.AllocatedBytes, "F0"),
                FormatPerId(run.ClientCpuTime.TotalMicroseconds, "F1"),
                FormatPerId(run.ClientAllocatedBytes, "F0")
            );

            string FormatPerId(double? total, string format) =>
                total is { } sum ? (sum / run.MeasuredRequestCount / series.IdsPerRequest).ToString(format) : "-";
        }

        table.WriteToConsole();
        Console.Out.WriteLine(
            "The columns for disk flushes, CPU time and allocated bytes (B) show the cost of one ID, summed over "
                + "all members. The 'own' columns show what the benchmark's client process used."
        );
        foreach (
            var (run, warning) in series.MedianResultPerPlan.SelectMany(run =>
                run.Warnings.Select(warning => (run, warning))
            )
        )
        {
            Console.Out.WriteLine($"* {FormatPlan(run.Plan)} callers: {warning}.");
        }
    }

    public static void WriteIdCheckSummary(BenchmarkSeries series)
    {
        if (series.IdViolations.Count == 0)
        {
            Console.Out.WriteLine(
                $"No ID was lost or duplicated: {series.CheckedIdCount} IDs checked, including the warm-up."
            );
        }
    }

    public static JsonObject ToJsonObject(LoadResult run, int idsPerRequest)
    {
        var ids = (double)run.MeasuredRequestCount * idsPerRequest;
        return new JsonObject
        {
            ["callers"] = run.Plan.CallerCount,
            ["target"] = run.Plan.TargetRole,
            ["idsPerRequest"] = idsPerRequest,
            ["idsPerSecond"] = RoundToThreeDecimals(ids / run.MeasuredSeconds),
            ["p50"] = JsonOutput.FormatDuration(TimeSpan.FromMilliseconds(run.P50Ms)),
            ["p99"] = JsonOutput.FormatDuration(TimeSpan.FromMilliseconds(run.P99Ms)),
            ["ids"] = ids,
            ["duration"] = JsonOutput.FormatDuration(TimeSpan.FromSeconds(run.MeasuredSeconds)),
            ["flushesPerId"] = RoundToThreeDecimals(run.TotalMemberResourceUsage.DiskFlushCount / ids),
            ["memberCpuPerId"] = JsonOutput.FormatDuration(run.TotalMemberResourceUsage.CpuTime / ids),
            ["memberBytesPerId"] = RoundToThreeDecimals(run.TotalMemberResourceUsage.AllocatedBytes / ids),
            ["clientCpuPerId"] = JsonOutput.FormatDuration(run.ClientCpuTime / ids),
            ["clientBytesPerId"] = RoundToThreeDecimals(run.ClientAllocatedBytes / ids),
            ["warnings"] = new JsonArray([.. run.Warnings]),
        };
    }

    /// <summary>
    /// Formats the caller count, such as "64". Adds the target if it is a single member, as in "1 leader".
    /// </summary>
    public static string FormatPlan(LoadPlan plan) =>
        plan.TargetRole == LoadPlan.AllMembersTarget ? $"{plan.CallerCount}" : $"{plan.CallerCount} {plan.TargetRole}";

    private static double? RoundToThreeDecimals(double? value) => value is { } number ? Math.Round(number, 3) : null;
}
