namespace Ordo.MutationTester;

/// <summary>The mutants to test. The progress is in files, so that a new worker can continue after a crash.</summary>
/// <param name="TestNames">Parts of the names of the tests to run, or none for the target's fast tests.</param>
internal sealed record MutationJob(string Directory, string TargetName, string[] TestNames, int[] MutantIds)
{
    public const string PathVariable = "ORDO_MUTATION_JOB";

    public string CoveragePath => Path.Combine(Directory, "coverage.json");

    /// <summary>The file with one line for each finished mutant, in the order of <see cref="MutantIds"/>.</summary>
    public string ProgressPath => Path.Combine(Directory, "progress.txt");

    public List<MutantStatus> ReadProgress() => [.. File.ReadLines(ProgressPath).Select(Enum.Parse<MutantStatus>)];

    /// <summary>Records the status of the first unfinished mutant.</summary>
    public void Report(MutantStatus status) => File.AppendAllText(ProgressPath, $"{status}\n");
}
