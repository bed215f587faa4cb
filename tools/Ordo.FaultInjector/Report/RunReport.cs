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
        var reportPath = Path.Combine(options.OutputDirectory, "report.txt");
        var totals = Summarize(history).ConvertAll(total => $"{total.Value, 10:N0}  {total.Name}");
        string[] header = [title, $"Executable: {options.Executable}", $"To repeat: {FormatCommand(options)}"];
        File.WriteAllLines(reportPath, [.. header, .. lines, "", .. totals, "", .. FormatTimeline(history)]);
        File.WriteAllLines(Path.Combine(options.OutputDirectory, ViolationsFileName), lines);
        File.WriteAllLines(
            Path.Combine(options.OutputDirectory, "history.jsonl"),
            history.All<Observation>().Select(FormatJson)
        );

        Console.WriteLine();
        totals.ForEach(Console.WriteLine);
        Console.WriteLine();
        lines.ForEach(Console.WriteLine);
        Console.WriteLine($"{title}. Report: {reportPath}");
    }

    private static IEnumerable<string> FormatTimeline(History history)
    {
        var rounds = history.All<RoundStart>().Select(round => (round.Time, Text: $"round: {round.Actions}"));
        var events = history
            .All<TimelineEvent>()
            .Select(entry => (Time: entry.Start, Text: $"  {entry.Kind} until {entry.End:F3} s: {entry.Detail}"));
        return rounds.Concat(events).OrderBy(line => line.Time).Select(line => $"{line.Time, 10:F3} s  {line.Text}");
    }

    private static string FormatCommand(RunOptions options)
    {
        var backend = options.Backend.ToString().ToLowerInvariant();
        var only = options.Only.Count == 0 ? "" : $" --only {string.Join(' ', options.Only)}";
        var upgrade = options.UpgradeFrom is null ? "" : $" --upgrade-from '{options.UpgradeFrom}'";
        var soak = options.IsSoak ? " --soak" : "";
        return $"./test faults --seed {options.Seed} --seconds {options.Seconds} --backend {backend} "
            + $"--members {options.MemberCount}{soak}{only}{upgrade}";
    }

    private static List<(string Name, double Value)> Summarize(History history)
    {
        var events = history.All<TimelineEvent>().CountBy(entry => entry.Kind).OrderByDescending(kind => kind.Value);
        var attempts = history.All<Attempt>().ToLookup(attempt => attempt.Outcome);
        var changes = history.All<AdminAttempt>().ToLookup(attempt => attempt.Outcome, attempt => attempt.Change);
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
            ("bursts that Python or TypeScript merged", history.All<Burst>().Count(burst => burst.WasMerged)),
            ("messages seen by consumers", history.All<ConsumerLog>().Sum(log => log.Deliveries.Count)),
            ("watch events in .NET", history.All<WatchLog>().Sum(watch => watch.Positions.Count)),
            ("watch events in ZooKeeper", history.All<OneTimeWatch>().Count(watch => watch.Fired)),
            ("lock grants", history.All<LockHold>().Count()),
            ("scheduled jobs that ran", history.All<JobRun>().Count()),
            ("revoked users", history.All<Revocation>().Count()),
            ("administrative changes that were acknowledged", changes[Outcome.Ok].Distinct().Count()),
            ("administrative attempts that failed", changes[Outcome.Failed].Count()),
            ("administrative attempts with an unknown outcome", changes[Outcome.Unknown].Count()),
            ("audit records at the last check", history.All<AuditListing>().LastOrDefault()?.Records.Count ?? 0),
            ("seconds for the longest recovery", recoveryTimes.DefaultIfEmpty().Max()),
        ];
    }

    private static string FormatJson(Observation observation) =>
        JsonSerializer.Serialize(
            new Dictionary<string, object> { [observation.GetType().Name] = observation },
            JsonOptions
        );
}
