using System.Text.Json;

namespace Ordo.Benchmarks.Interfaces;

/// <summary>The calls per second of one interface under one load.</summary>
/// <param name="Best">Ordo's fastest interface for the same work.</param>
/// <param name="Gap">The median of how many times faster the best interface was in each round.</param>
internal sealed record InterfaceResult(
    string Security,
    string Feature,
    int Callers,
    int Size,
    bool IsUsualSize,
    string Interface,
    double PerSecond,
    string Best,
    double Gap,
    double[] Rounds
);

/// <summary>Collects the results, and prints them as Markdown or JSON.</summary>
internal sealed class InterfacesReport(int seed, int rounds, double seconds)
{
    private const int GapsPerInterface = 3;

    private readonly List<InterfaceResult> _results = [];

    public List<string> Versions { get; } = [];

    public List<string> Skipped { get; } = [];

    public void Add(string security, Load load, Dictionary<string, double[]> rates)
    {
        var ranking = rates
            .Keys.OrderBy(Participants.IsPeer)
            .ThenByDescending(name => BenchmarkComparison.Median(rates[name]));
        foreach (var (name, own) in rates)
        {
            var best = ranking.First();
            var gap = BenchmarkComparison.Median(rates[best].Zip(own, (fastest, rate) => fastest / rate));
            var median = BenchmarkComparison.Median(own);
            _results.Add(
                new(security, load.Feature.Name, load.Callers, load.Size, load.Scale == 1, name, median, best, gap, own)
            );
        }
    }

    public void Write(bool json)
    {
        if (json)
        {
            var report = new
            {
                seed,
                seconds,
                Versions,
                Skipped,
                results = _results,
            };
            Console.Out.WriteLine(JsonSerializer.Serialize(report, JsonSerializerOptions.Web));
            return;
        }

        ReportHeader.Write(Versions);
        Skipped.ForEach(Console.Out.WriteLine);
        Console.Out.WriteLine($"Seed {seed}, {rounds} rounds of {seconds} s. All calls returned correct results.");
        WriteHeading("Calls per second, and how many times faster Ordo's best interface is");
        WriteMatrix(
            _results,
            ["Feature", "Callers", "Size", "Security"],
            result => [result.Feature, $"{result.Callers}", FormatSize(result), result.Security],
            result => $"{Format(result.PerSecond)} ({result.Gap:N1})"
        );
        WriteHeading("The worst gaps of each interface");
        WriteWorstGaps();
        WriteHeading("Calls per second at the usual size, without TLS and users");
        WriteMatrix(
            _results.FindAll(IsInSummary),
            ["Feature", "Callers"],
            result => [result.Feature, $"{result.Callers}"],
            result => Format(result.PerSecond)
        );
    }

    private static bool IsInSummary(InterfaceResult result)
    {
        var isSingleRequest =
            Feature.All.Single(feature => feature.Name == result.Feature).Unit is SizeUnit.None or SizeUnit.Bytes;
        return result is { Security: "open", IsUsualSize: true } && (isSingleRequest || result.Callers == 1);
    }

    private void WriteWorstGaps()
    {
        var worst = _results
            .Where(result => !Participants.IsPeer(result.Interface) && result.Interface != result.Best)
            .OrderByDescending(result => result.Gap)
            .DistinctBy(result => (result.Interface, result.Feature))
            .GroupBy(result => result.Interface)
            .SelectMany(ofInterface => ofInterface.Take(GapsPerInterface));
        WriteHeader(["Interface", "Feature", "Callers", "Size", "Security", "Calls per second", "Best", "Gap"]);
        foreach (var result in worst)
        {
            string[] load = [result.Feature, $"{result.Callers}", FormatSize(result), result.Security];
            WriteRow([result.Interface, .. load, Format(result.PerSecond), result.Best, $"{result.Gap:N1}"]);
        }
    }

    /// <summary>Writes one row for each load, and one column for each interface.</summary>
    private static void WriteMatrix(
        List<InterfaceResult> results,
        string[] titles,
        Func<InterfaceResult, string[]> getLabels,
        Func<InterfaceResult, string> getCell
    )
    {
        var names = results
            .Select(result => result.Interface)
            .Distinct()
            .OrderBy(name =>
                Array.IndexOf(Participants.Names, name.Replace(Participants.OtherSuffix, "", StringComparison.Ordinal))
            )
            .ToList();
        WriteHeader([.. titles, .. names]);
        var rows = results
            .GroupBy(result => result.Feature)
            .SelectMany(ofFeature => ofFeature.OrderBy(result => (result.Callers, result.Size)))
            .GroupBy(result => (result.Feature, result.Callers, result.Size, result.Security));
        foreach (var row in rows)
        {
            var cells = row.ToDictionary(result => result.Interface, getCell);
            WriteRow([.. getLabels(row.First()), .. names.Select(name => cells.GetValueOrDefault(name, ""))]);
        }
    }

    private static string Format(double rate) => rate < 10 ? $"{rate:N1}" : $"{rate:N0}";

    private static string FormatSize(InterfaceResult result) => result.Size == 0 ? "" : $"{result.Size:N0}";

    private static void WriteHeading(string text) => Console.Out.WriteLine($"\n## {text}\n");

    private static void WriteHeader(string[] titles)
    {
        WriteRow(titles);
        WriteRow(["---", .. titles.Skip(1).Select(_ => "--:")]);
    }

    private static void WriteRow(string[] cells) => Console.Out.WriteLine($"| {string.Join(" | ", cells)} |");
}
