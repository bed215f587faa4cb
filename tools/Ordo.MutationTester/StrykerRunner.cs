using System.Text.Json;
using System.Text.Json.Nodes;
using Ordo.TestKit;

namespace Ordo.MutationTester;

/// <summary>Runs Stryker and reads its report. The current directory must be the root of the repository.</summary>
internal sealed class StrykerRunner(MutationTarget target)
{
    /// <summary>Stryker is not in the tool manifest, because every CI run would then download it.</summary>
    private const string Package = "dotnet-stryker@5.1.0";

    private const int AdditionalTimeoutMs = 10_000;

    public string OutputDirectory { get; } = Path.GetFullPath(Path.Combine("artifacts", "mutation", target.Name));

    /// <summary>Returns the mutants that compile, in source order, without testing them.</summary>
    public List<Mutant> ListMutants()
    {
        Console.WriteLine($"Listing the mutants of {target.Name}.");

        // Stryker has no list command, but it reports the mutants that a filter ignores. It needs some test to run.
        string[] patterns = [.. target.Files.Select(glob => $"**/{glob}{{0..1}}")];
        var mutants = Run(patterns, target.CreateTestFilter([target.Tests[0]]), coverageAnalysis: "off");
        mutants.RemoveAll(mutant => mutant.Status == "CompileError" || !target.Contains(mutant.Span.Path));
        return mutants.FindAll(mutant => !IsRedundant(mutant));

        // Stryker skips the removal of a block when it tests another mutant in that block.
        bool IsRedundant(Mutant mutant) =>
            mutant.Mutator == "Block removal mutation"
            && mutants.Exists(other => mutant.Span.Contains(other.Span) && other != mutant);
    }

    public List<Mutant> TestAllMutants(string testFilter)
    {
        string[] patterns =
        [
            .. target.Files.Select(glob => $"**/{glob}"),
            .. target.ExcludedFiles.Select(glob => $"!**/{glob}"),
        ];
        return Run(patterns, testFilter, coverageAnalysis: "perTest")
            .FindAll(mutant => mutant.Status is not ("CompileError" or "Ignored"));
    }

    public List<Mutant> TestMutants(
        IEnumerable<SourceSpan> included,
        IEnumerable<SourceSpan> excluded,
        string testFilter
    )
    {
        string[] patterns =
        [
            .. included.Select(span => span.ToStrykerPattern()),
            .. excluded.Select(span => "!" + span.ToStrykerPattern()),
        ];
        return Run(patterns, testFilter, coverageAnalysis: "perTest");
    }

    private List<Mutant> Run(string[] patterns, string testFilter, string coverageAnalysis)
    {
        var settings = new JsonObject
        {
            ["project"] = target.Project + ".csproj",
            // A separate build configuration keeps mutated assemblies away from ordinary test runs.
            ["configuration"] = "Mutation",
            ["test-runner"] = "mtp",
            ["test-case-filter"] = testFilter,
            ["coverage-analysis"] = coverageAnalysis,
            ["mutate"] = JsonSerializer.SerializeToNode(patterns),
            ["disable-mix-mutants"] = true,
            ["additional-timeout"] = AdditionalTimeoutMs,
            ["break-on-initial-test-failure"] = true,
            ["reporters"] = new JsonArray("dots", "json", "html"),
        };
        Directory.CreateDirectory(OutputDirectory);
        var configPath = Path.Combine(OutputDirectory, "stryker-config.json");
        File.WriteAllText(configPath, new JsonObject { ["stryker-config"] = settings }.ToJsonString());

        string[] options = ["--config-file", configPath, "--output", OutputDirectory, "--skip-version-check"];

        // The child does not inherit ORDO_REWRITE, so mutants cannot rewrite the golden files.
        string[] arguments = ["tool", "exec", Package, "--yes", "--", .. options];

        // Do not wait for the tests of another run, because Stryker counts a timeout as a detected mutant.
        var environment = new Dictionary<string, string>
        {
            ["ORDO_TEST_SLOTS"] = Path.Combine(OutputDirectory, "slots"),
        };
        var exitCode = TestChildProcess.RunInForeground(
            Path.Combine("tests", target.TestProject),
            "dotnet",
            arguments,
            environment
        );
        if (exitCode != 0)
        {
            throw new InvalidOperationException($"Stryker exited with code {exitCode}. See its output above.");
        }

        var report = JsonNode.Parse(File.ReadAllText(Path.Combine(OutputDirectory, "reports", "mutation-report.json")));
        return report!["files"]!
            .AsObject()
            .SelectMany(file => ReadMutants(Path.GetRelativePath(".", file.Key), file.Value!))
            .OrderBy(mutant => mutant.Span.Path, StringComparer.Ordinal)
            .ThenBy(mutant => (mutant.Span.Start, mutant.Span.End))
            .ToList();
    }

    private static IEnumerable<Mutant> ReadMutants(string path, JsonNode file)
    {
        var source = (string)file["source"]!;
        int[] lineStarts = [0, .. Enumerable.Range(1, source.Length).Where(offset => source[offset - 1] == '\n')];
        foreach (var mutant in file["mutants"]!.AsArray())
        {
            var location = mutant!["location"]!;
            var span = new SourceSpan(path, ToOffset(location["start"]!), ToOffset(location["end"]!));
            yield return new Mutant(
                span,
                (int)location["start"]!["line"]!,
                (string)mutant["mutatorName"]!,
                source[span.Start..span.End],
                (string)mutant["replacement"]!,
                (string)mutant["status"]!
            );
        }

        int ToOffset(JsonNode position) => lineStarts[(int)position["line"]! - 1] + (int)position["column"]! - 1;
    }
}
