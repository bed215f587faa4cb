using System.Text.Json;

namespace Ordo.MutationTester;

/// <summary>Chooses the mutants to test, and keeps their results for a later retest.</summary>
internal sealed class MutationRun(MutationTarget target, string testFilter)
{
    private readonly StrykerRunner _stryker = new(target);

    private string ListPath => Path.Combine(_stryker.OutputDirectory, "mutants.json");

    private string ResultsPath => Path.Combine(_stryker.OutputDirectory, "results.json");

    /// <summary>Tests all mutants, or a sample in which every mutant has the same chance to be included.</summary>
    public List<Mutant> Test(int? sampleSize, int seed)
    {
        if (sampleSize is null)
        {
            return Save(ResultsPath, Save(ListPath, _stryker.TestAllMutants(testFilter)));
        }

        var all = Save(ListPath, _stryker.ListMutants());
        File.Delete(ResultsPath); // The previous results do not belong to this list.

        // Stryker selects mutants by location, so the mutants that share a location are sampled together.
        var spans = all.Select(mutant => mutant.Span).Distinct().ToArray();
        new Random(seed).Shuffle(spans);
        var sample = spans.Take(sampleSize.Value).ToHashSet();
        return Save(ResultsPath, TestSelected(all.FindAll(mutant => sample.Contains(mutant.Span)), all));
    }

    /// <summary>Tests the mutants that the last run did not kill, and returns them with those that it killed.</summary>
    public List<Mutant> Retest()
    {
        if (!File.Exists(ResultsPath))
        {
            throw new InvalidOperationException($"There are no results in {ResultsPath}. Run without --retest first.");
        }

        var previous = Load(ResultsPath);
        var remaining = previous.FindAll(mutant => !mutant.IsKilled);
        var retested = TestSelected(remaining, Load(ListPath));

        // This run may use fewer tests than the last one, so missing coverage does not replace an earlier result.
        var merged = remaining.Zip(retested, (before, after) => after.Status == "NoCoverage" ? before : after);
        return Save(ResultsPath, [.. previous.Where(mutant => mutant.IsKilled), .. merged]);
    }

    private List<Mutant> TestSelected(List<Mutant> selected, List<Mutant> all)
    {
        Console.WriteLine($"Testing {selected.Count} of {all.Count} mutants.");
        if (selected.Count == 0)
        {
            return [];
        }

        // A pattern also matches the mutants that are nested in its span. Excluding them saves time.
        var included = selected.Select(mutant => mutant.Span).Distinct().ToList();
        var excluded = all.Select(mutant => mutant.Span)
            .Distinct()
            .Where(span => included.Exists(outer => outer.Contains(span)) && !included.Exists(span.Contains));
        var results = _stryker.TestMutants(included, excluded, testFilter);
        return selected.ConvertAll(mutant =>
            results.Find(mutant.IsSameChangeAs)
            ?? throw new InvalidOperationException($"{mutant.Span.Path} has changed. Run again without --retest.")
        );
    }

    private static List<Mutant> Load(string path) => JsonSerializer.Deserialize<List<Mutant>>(File.ReadAllText(path))!;

    private static List<Mutant> Save(string path, List<Mutant> mutants)
    {
        File.WriteAllText(path, JsonSerializer.Serialize(mutants));
        return mutants;
    }
}
