using System.Text.Json.Nodes;
using Ordo.TestKit;

namespace Ordo.MutationTester;

/// <summary>
/// Lets Stryker compile all mutants of a project into one assembly, which is reused until a source file changes. The
/// current directory must be the root of the repository.
/// </summary>
internal sealed class MutatedProject(MutationTarget target)
{
    /// <summary>Stryker is not in the tool manifest, because every CI run would then download it.</summary>
    private const string Package = "dotnet-stryker@5.1.0";

    /// <summary>A separate build configuration keeps mutated assemblies away from ordinary test runs.</summary>
    private const string Configuration = "Mutation";

    private readonly string _directory = Path.GetFullPath($"artifacts/mutation/{target.Project}");
    private readonly string _testDirectory = Path.GetFullPath($"artifacts/bin/{target.TestProject}/mutation");

    private string ReportPath => Path.Combine(_directory, "reports", "mutation-report.json");

    private string SavedAssemblyPath => Path.Combine(_directory, $"{target.Project}.dll");

    private string TestedAssemblyPath => Path.Combine(_testDirectory, $"{target.Project}.dll");

    /// <summary>Returns the target's mutants that compile, in source order.</summary>
    public List<Mutant> ListMutants()
    {
        if (!File.Exists(SavedAssemblyPath) || ReadReport().Any(file => HasChanged(file.Key, file.Value!)))
        {
            RunStryker();
        }

        return
        [
            .. ReadReport()
                .SelectMany(file => ReadMutants(Path.GetRelativePath(".", file.Key), file.Value!))
                .Where(mutant => target.Contains(mutant.Path))
                .OrderBy(mutant => mutant.Path, StringComparer.Ordinal)
                .ThenBy(mutant => mutant.Line),
        ];
    }

    /// <summary>Builds the tests, adds the mutated assembly, and returns the path of the test program.</summary>
    public string BuildTests()
    {
        RunDotnet("build", "--configuration", Configuration, "--verbosity", "quiet");
        File.Copy(SavedAssemblyPath, TestedAssemblyPath, overwrite: true);
        return Path.Combine(_testDirectory, $"{target.TestProject}.dll");
    }

    private static bool HasChanged(string path, JsonNode file) =>
        !File.Exists(path) || File.ReadAllText(path) != (string)file["source"]!;

    private static IEnumerable<Mutant> ReadMutants(string path, JsonNode file)
    {
        var source = (string)file["source"]!;
        int[] lineStarts = [0, .. Enumerable.Range(1, source.Length).Where(offset => source[offset - 1] == '\n')];
        foreach (var mutant in file["mutants"]!.AsArray().Where(mutant => (string)mutant!["status"]! != "CompileError"))
        {
            var (start, end) = (mutant!["location"]!["start"]!, mutant["location"]!["end"]!);
            var id = int.Parse((string)mutant["id"]!, provider: null);
            var original = source[ToOffset(start)..ToOffset(end)];
            yield return new Mutant(id, path, (int)start["line"]!, original, (string)mutant["replacement"]!);
        }

        int ToOffset(JsonNode position) => lineStarts[(int)position["line"]! - 1] + (int)position["column"]! - 1;
    }

    private JsonObject ReadReport() => JsonNode.Parse(File.ReadAllText(ReportPath))!["files"]!.AsObject();

    private void RunStryker()
    {
        // This filter matches no mutant. Stryker still compiles and reports all of them, but does not test any.
        var settings = new JsonObject
        {
            ["mutate"] = new JsonArray("**/*.cs{0..1}"),
            ["project"] = $"{target.Project}.csproj",
            ["configuration"] = Configuration,
            ["test-runner"] = "mtp",
            ["test-case-filter"] = $"FullyQualifiedName~{target.Tests[0]}",
            ["coverage-analysis"] = "off",
            ["reporters"] = new JsonArray("json"),
        };
        Directory.CreateDirectory(_directory);
        File.Delete(SavedAssemblyPath);
        var configPath = Path.Combine(_directory, "stryker-config.json");
        File.WriteAllText(configPath, new JsonObject { ["stryker-config"] = settings }.ToJsonString());

        string[] options = ["--config-file", configPath, "--output", _directory, "--skip-version-check"];
        RunDotnet(["tool", "exec", Package, "--yes", "--", .. options]);
        File.Copy(TestedAssemblyPath, SavedAssemblyPath);
    }

    private void RunDotnet(params string[] arguments)
    {
        var exitCode = TestChildProcess.RunInForeground(Path.Combine("tests", target.TestProject), "dotnet", arguments);
        if (exitCode != 0)
        {
            throw new InvalidOperationException(
                $"'dotnet {arguments[0]}' exited with code {exitCode}. See its output."
            );
        }
    }
}
