using System.Diagnostics;
using System.Text.RegularExpressions;
using Ordo.Simulation;
using Ordo.TestKit;

namespace Ordo.Simulator;

/// <summary>
/// Injects each bug into a copy of the sources, builds the simulator, and runs seeds until a checker detects the bug.
/// The failing seed must pass without the bug.
/// </summary>
internal static partial class InjectedBugsCommand
{
    /// <summary>
    /// The timeout for matching a regular expression against the simulator's output. It is long enough for a heavily
    /// loaded machine.
    /// </summary>
    private const int RegexTimeoutMs = 60_000;

    /// <summary>
    /// The number of seeds to try before a bug counts as undetected. Every existing bug is detected with far fewer
    /// seeds.
    /// </summary>
    private const int MaxSeedsPerBug = 400;

    /// <summary>
    /// Runs the command. Returns 0 if every bug was caught, 1 if a bug was missed or could not be injected, and 2 for
    /// an unknown name.
    /// </summary>
    public static int Run(string[] args, TextWriter output)
    {
        var bugs = InjectedBug.All.Where(bug => args.Length == 0 || args.Contains(bug.Name)).ToList();
        if (bugs.Count != (args.Length == 0 ? InjectedBug.All.Count : args.Length))
        {
            Console.Error.WriteLine(
                "injected-bugs: invalid arguments. Omit them to run all bugs, or choose from: "
                    + $"{string.Join(", ", InjectedBug.All.Select(bug => bug.Name))}."
            );
            return 2;
        }

        using var tree = new TemporarySourceTree();
        output.WriteLine($"{"bug", -40} {"seeds", 5} {"time", 7}  first failing seed");
        var caught = bugs.Count(bug => InjectAndDetect(tree, bug, output));
        output.WriteLine($"{caught} of {bugs.Count} injected bugs caught");
        return caught == bugs.Count ? 0 : 1;
    }

    /// <summary>Finds the first seed in the simulator's output on which a checker detected a violation.</summary>
    /// <remarks>
    /// Ignores seeds that failed only because the run tested too little, for example with too few operations. An
    /// injected bug can cause such a failure even though no checker notices the bug.
    /// </remarks>
    public static (ulong Seed, string Failure)? FindFirstDetection(string simulatorOutput)
    {
        var match = FailedSeedRegex()
            .Matches(simulatorOutput)
            .FirstOrDefault(failure =>
                !failure.Value.Contains($": {SimulationResult.CoverageCheckerName}: ", StringComparison.Ordinal)
            );
        return match is null ? null : (ulong.Parse(match.Groups["seed"].Value), match.Value["FAILED ".Length..]);
    }

    private static bool InjectAndDetect(TemporarySourceTree tree, InjectedBug bug, TextWriter output)
    {
        if (!tree.ApplyPatch(bug.PatchPath))
        {
            output.WriteLine($"{bug.Name, -40} NOT APPLIED: the sources have changed. Regenerate {bug.PatchPath}");
            return false;
        }

        var caught = tree.Build("tools/Ordo.Simulator") is { } error
            ? ReportFailure(output, bug, $"NOT BUILT:\n{error}")
            : RunSeedsUntilBugIsCaught(tree, bug, output);
        tree.ApplyPatch(bug.PatchPath, reverse: true);
        return caught;
    }

    private static bool RunSeedsUntilBugIsCaught(TemporarySourceTree tree, InjectedBug bug, TextWriter output)
    {
        var stopwatch = Stopwatch.StartNew();
        string[] theme = bug.FaultThemeName is null ? [] : ["--theme", bug.FaultThemeName];
        var result = tree.RunProgram(
            tree.GetExecutablePath("Ordo.Simulator", "Ordo.Simulator"),
            ["simulate", "--seeds", $"{MaxSeedsPerBug}", "--seed", "1", "--stop-at-failure", .. theme]
        );
        if (FindFirstDetection(string.Join('\n', result.OutputLines)) is not var (seed, failure))
        {
            return ReportFailure(output, bug, $"NOT CAUGHT in {MaxSeedsPerBug} seeds");
        }

        var line = $"{bug.Name, -40} {seed, 5} {stopwatch.Elapsed.TotalSeconds, 5:F1} s  {failure}";
        if (SimulationResult.RunSeed(seed, bug.FaultThemeName).Violation is { } violation)
        {
            return ReportFailure(output, bug, $"seed {seed} fails without the bug too: {violation.Message}");
        }

        output.WriteLine(line);
        return true;
    }

    private static bool ReportFailure(TextWriter output, InjectedBug bug, string message)
    {
        output.WriteLine($"{bug.Name, -40} {message}");
        return false;
    }

    [GeneratedRegex(
        "^FAILED seed (?<seed>[0-9]+) .*$",
        RegexOptions.Multiline | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: RegexTimeoutMs
    )]
    private static partial Regex FailedSeedRegex();
}
