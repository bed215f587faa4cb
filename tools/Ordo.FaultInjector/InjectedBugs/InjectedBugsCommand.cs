using System.CommandLine;

namespace Ordo.FaultInjector;

/// <summary>
/// Builds <c>ordo</c> with one bug at a time, and makes short runs until the bug's checker reports it.
/// </summary>
internal static class InjectedBugsCommand
{
    private const int MaxRunsPerBug = 12;
    private const int SecondsPerRun = 15;

    public static Command Create()
    {
        var names = new Argument<string[]>("bugs")
        {
            Description = "The bugs to inject. The default is all.",
            HelpName = "NAME",
        };
        names.AcceptOnlyFromAmong([.. InjectedBug.All.Select(bug => bug.Name)]);
        var command = new Command("injected-bugs", "Checks that this tool finds deliberate bugs.") { names };
        command.SetAction(arguments => Run(arguments.GetValue(names) ?? []));
        return command;
    }

    private static int Run(string[] names)
    {
        Sandbox.RequirePrerequisites(Backend.Raft);
        using var tree = new TemporarySourceTree();
        var results = InjectedBug
            .All.Where(bug => names.Length == 0 || names.Contains(bug.Name))
            .Select(bug => (bug.Name, Detection: Inject(tree, bug)))
            .ToList();

        Console.WriteLine();
        results.ForEach(result => Console.WriteLine($"{result.Name}: {result.Detection ?? "NOT CAUGHT"}"));
        var caught = results.Count(result => result.Detection is not null);
        Console.WriteLine($"{caught} of {results.Count} injected bugs caught");
        return caught == results.Count ? 0 : 1;
    }

    private static string? Inject(TemporarySourceTree tree, InjectedBug bug)
    {
        Console.WriteLine($"\nBuilding ordo with the bug {bug.Name}.");
        if (!tree.ApplyPatch(bug.PatchPath))
        {
            throw new InvalidOperationException($"The sources have changed. Regenerate {bug.PatchPath}.");
        }

        if (tree.Build("src/Ordo.Cli") is { } error)
        {
            throw new InvalidOperationException($"The bug {bug.Name} does not compile.\n{error}");
        }

        tree.ApplyPatch(bug.PatchPath, reverse: true);
        return Detect(bug, tree.GetExecutablePath("Ordo.Cli", "ordo"));
    }

    /// <summary>Returns the first violation that the bug's checker reports, or null if no run has one.</summary>
    private static string? Detect(InjectedBug bug, string executable)
    {
        for (var seed = 1; seed <= MaxRunsPerBug; seed++)
        {
            var output = Repository.CreateArtifactsDirectory($"faults/{bug.Name}-{seed}");
            Directory.Delete(output, recursive: true);
            var exitCode = Sandbox.Run([
                $"--ordo={executable}",
                $"--seed={seed}",
                $"--seconds={SecondsPerRun}",
                $"--output={output}",
                "--only",
                .. bug.Actions,
            ]);
            if (exitCode > 1)
            {
                throw new InvalidOperationException($"The run with the bug {bug.Name} did not finish.");
            }

            var violations = File.ReadLines(Path.Combine(output, RunReport.ViolationsFileName));
            if (
                violations.FirstOrDefault(line => line.StartsWith($"{bug.Checker}:", StringComparison.Ordinal)) is
                { } violation
            )
            {
                return $"caught in run {seed} by {violation}";
            }
        }

        return null;
    }
}
