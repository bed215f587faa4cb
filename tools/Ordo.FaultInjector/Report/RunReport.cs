using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Ordo.FaultInjector;

/// <summary>Writes the results of a run to the console and to the output directory.</summary>
internal static class RunReport
{
    /// <summary>This file has one line for each violation. The line starts with the name of the checker.</summary>
    public const string ViolationsFileName = "violations.txt";

    private static readonly JsonSerializerOptions JsonOptions = new()
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Converters = { new JsonStringEnumConverter() },
    };

    public static void Write(RunOptions options, History history, IReadOnlyList<Violation> violations)
    {
        var verdict = violations.Count == 0 ? "PASSED" : "FAILED";
        var title = $"{verdict}: seed {options.Seed}, {options.Backend} backend, {history.Now:F0} s";
        var lines = violations
            .Select(violation => $"{violation.Checker}: {violation.Message.ReplaceLineEndings(" ")}")
            .ToList();
        var reportPath = Path.Combine(options.OutputDirectory, "report.html");
        File.WriteAllText(reportPath, FormatHtml(title, options, history, violations));
        File.WriteAllLines(Path.Combine(options.OutputDirectory, ViolationsFileName), lines);
        File.WriteAllLines(
            Path.Combine(options.OutputDirectory, "history.jsonl"),
            history.All<Observation>().Select(FormatJson)
        );

        Console.WriteLine();
        foreach (var (name, value) in Summarize(history))
        {
            Console.WriteLine($"{value, 10:N0}  {name}");
        }

        Console.WriteLine();
        lines.ForEach(Console.WriteLine);
        Console.WriteLine($"{title}. Report: {reportPath}");
    }

    /// <summary>Returns a page that needs no other files.</summary>
    private static string FormatHtml(
        string title,
        RunOptions options,
        History history,
        IReadOnlyList<Violation> violations
    )
    {
        var command = FormatCommand(options);
        var results =
            from checker in Checker.All
            from violation in violations.Where(violation => violation.Checker == checker.Name).DefaultIfEmpty()
            select new[] { checker.Name, violation?.Message ?? "No violation" };
        var totals = Summarize(history).Select(total => new[] { total.Name, $"{total.Value:N0}" });
        var rounds = history.All<RoundStart>().Select(round => new[] { $"{round.Time:F3}", round.Actions });
        var events = history
            .All<TimelineEvent>()
            .OrderBy(entry => entry.Start)
            .Select(entry => new[] { $"{entry.Start:F3}", $"{entry.End:F3}", entry.Kind, entry.Detail });
        return $$"""
            <!DOCTYPE html>
            <html lang="en">
            <meta charset="utf-8">
            <title>{{WebUtility.HtmlEncode(title)}}</title>
            <style>
              body { font: 15px system-ui, sans-serif; margin: 2rem; }
              table { border-collapse: collapse; }
              th, td { border-bottom: 1px solid #ddd; padding: 0.2rem 1.5rem 0.2rem 0; text-align: left; }
              figure { margin: 0; overflow-x: auto; }
            </style>
            <h1>{{WebUtility.HtmlEncode(title)}}</h1>
            <p>Tested executable: <code>{{WebUtility.HtmlEncode(options.Executable)}}</code></p>
            <p>To repeat the schedule with a new build: <code>{{WebUtility.HtmlEncode(command)}}</code></p>
            <figure>{{TimelineChart.FormatSvg(history)}}</figure>
            <h2>Checkers</h2>
            {{FormatTable(["Checker", "Result"], results)}}
            <h2>Totals</h2>
            {{FormatTable(["Measure", "Value"], totals)}}
            <h2>Rounds</h2>
            {{FormatTable(["Start (s)", "Names for --only"], rounds)}}
            <h2>Faults and operations</h2>
            {{FormatTable(["Start (s)", "End (s)", "Kind", "Details"], events)}}
            </html>
            """;
    }

    private static string FormatCommand(RunOptions options)
    {
        var backend = options.Backend.ToString().ToLowerInvariant();
        var only = options.Only.Count == 0 ? "" : $" --only {string.Join(' ', options.Only)}";
        var upgrade = options.UpgradeFrom is null ? "" : $" --upgrade-from '{options.UpgradeFrom}'";
        return $"./test faults --seed {options.Seed} --seconds {options.Seconds} --backend {backend} "
            + $"--members {options.MemberCount}{only}{upgrade}";
    }

    private static List<(string Name, double Value)> Summarize(History history)
    {
        var events = history.All<TimelineEvent>().CountBy(entry => entry.Kind).OrderByDescending(kind => kind.Value);
        var attempts = history.All<Attempt>().ToLookup(attempt => attempt.Outcome);
        var recoveryTimes = history
            .All<Recovery>()
            .Where(recovery => recovery.Problem is null)
            .Select(recovery => recovery.End - recovery.Start);
        return
        [
            .. events.Select(kind => (kind.Key, (double)kind.Value)),
            ("attempts that succeeded", attempts[Outcome.Ok].Count()),
            ("attempts that were rejected or found a member unavailable", attempts[Outcome.Failed].Count()),
            ("attempts with an unknown outcome", attempts[Outcome.Unknown].Count()),
            ("messages seen by consumers and replicas", history.All<ConsumerLog>().Sum(log => log.Deliveries.Count)),
            ("watch events in .NET", history.All<WatchLog>().Sum(watch => watch.Positions.Count)),
            ("watch events in ZooKeeper", history.All<OneTimeWatch>().Count(watch => watch.Fired)),
            ("lock grants", history.All<LockHold>().Count()),
            ("scheduled jobs that ran", history.All<JobRun>().Count()),
            ("revoked users", history.All<Revocation>().Count()),
            ("seconds for the longest recovery", recoveryTimes.DefaultIfEmpty().Max()),
        ];
    }

    private static string FormatJson(Observation observation) =>
        JsonSerializer.Serialize(
            new Dictionary<string, object> { [observation.GetType().Name] = observation },
            JsonOptions
        );

    private static string FormatTable(string[] header, IEnumerable<string[]> rows) =>
        $"<table>{FormatRow("th", header)}{string.Concat(rows.Select(row => FormatRow("td", row)))}</table>";

    private static string FormatRow(string tag, string[] cells) =>
        $"<tr>{string.Concat(cells.Select(cell => $"<{tag}>{WebUtility.HtmlEncode(cell)}</{tag}>"))}</tr>\n";
}
