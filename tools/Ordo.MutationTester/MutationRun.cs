using System.Text.Json;
using Ordo.TestKit;

namespace Ordo.MutationTester;

/// <summary>Chooses the mutants to test, starts workers that test them, and keeps the results for a retest.</summary>
internal sealed class MutationRun(MutationTarget target, string[] testNames)
{
    private readonly MutatedProject _project = new(target);
    private readonly string _directory = Path.GetFullPath($"artifacts/mutation/{target.Name}");

    private string ResultsPath => Path.Combine(_directory, "results.json");

    /// <summary>Tests all mutants, or a random sample of them.</summary>
    public List<Mutant> Test(int? sampleSize, int seed)
    {
        var all = _project.ListMutants();
        var shuffled = all.ToArray();
        new Random(seed).Shuffle(shuffled);
        var sample = all.Intersect(shuffled.Take(sampleSize ?? all.Count)).ToList();
        Console.WriteLine($"Testing {sample.Count} of {all.Count} mutants.");
        return Save(TestInWorkers(sample));
    }

    /// <summary>Tests the mutants that the last run did not detect, and returns them with all its others.</summary>
    public List<Mutant> Retest()
    {
        var previous = File.Exists(ResultsPath)
            ? JsonSerializer.Deserialize<List<Mutant>>(File.ReadAllText(ResultsPath))!
            : throw new InvalidOperationException(
                $"There are no results in {ResultsPath}. Run without --retest first."
            );
        if (previous.Select(mutant => mutant with { Status = default }).Except(_project.ListMutants()).Any())
        {
            throw new InvalidOperationException($"{target.Project} has changed. Run again without --retest.");
        }

        // This run may use fewer tests than the last one, so missing coverage does not replace an earlier result.
        var undetected = previous.FindAll(mutant => mutant.Status is MutantStatus.NotReached or MutantStatus.Survived);
        var retested = TestInWorkers(undetected)
            .Where(mutant => mutant.Status != MutantStatus.NotReached)
            .ToDictionary(mutant => mutant.Id);
        return Save(previous.ConvertAll(mutant => retested.GetValueOrDefault(mutant.Id, mutant)));
    }

    private List<Mutant> TestInWorkers(List<Mutant> mutants)
    {
        var program = _project.BuildTests();
        var job = new MutationJob(_directory, target.Name, testNames, [.. mutants.Select(mutant => mutant.Id)]);
        Directory.CreateDirectory(_directory);
        File.Delete(job.CoveragePath);
        File.WriteAllText(job.ProgressPath, "");
        var jobPath = Path.Combine(_directory, "job.json");
        File.WriteAllText(jobPath, JsonSerializer.Serialize(job));

        // The worker does not inherit ORDO_REWRITE, so mutants cannot rewrite the golden files.
        var environment = new Dictionary<string, string>
        {
            ["DOTNET_STARTUP_HOOKS"] = typeof(StartupHook).Assembly.Location,
            [MutationJob.PathVariable] = jobPath,
        };
        while (job.ReadProgress().Count < mutants.Count)
        {
            var exitCode = TestChildProcess.RunInForeground(".", "dotnet", [program], environment);
            if (!File.Exists(job.CoveragePath))
            {
                throw new InvalidOperationException("The tests do not pass without a mutant. See the output above.");
            }

            if (exitCode != 0)
            {
                job.Report(MutantStatus.Crashed);
            }
        }

        return [.. mutants.Zip(job.ReadProgress(), (mutant, status) => mutant with { Status = status })];
    }

    private List<Mutant> Save(List<Mutant> mutants)
    {
        File.WriteAllText(ResultsPath, JsonSerializer.Serialize(mutants));
        return mutants;
    }
}
