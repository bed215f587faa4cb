using System.Net;
using Ordo.CommandLine;

namespace Ordo.Systems.Shared.Demos;

/// <summary>The commands <c>ordo systems demo</c> and <c>ordo systems NAME demo</c>.</summary>
internal static class DemoCommand
{
    public static CliCommand CreateForAll(IReadOnlyList<ReferenceSystem> systems) =>
        Create(systems, "Runs the demo of every system, and prints a table of the results.", "ordo systems demo");

    public static CliCommand Create(ReferenceSystem system) =>
        Create(
            [system],
            "Plays the document's scenario, checks the result and exits.",
            $"ordo systems {system.Name} demo"
        );

    /// <summary>Returns 0 if no demo failed and at least one could run.</summary>
    public static int GetExitCode(IReadOnlyList<DemoOutcome> outcomes) =>
        outcomes.Contains(DemoOutcome.Passed) && !outcomes.Contains(DemoOutcome.Failed)
            ? 0
            : CommandException.FailureExitCode;

    private static CliCommand Create(IReadOnlyList<ReferenceSystem> systems, string description, string example)
    {
        var basePort = CliOptions.IntegerOption(
            "--base-port",
            $"The first of {Demo.PortCount} ports to use. By default, the demo finds free ports.",
            1024,
            IPEndPoint.MaxPort - Demo.PortCount
        );
        var command = new CliCommand("demo", description, example) { basePort };
        command.SetAction((parsed, _) => RunAsync(systems, (int?)parsed.GetValue(basePort)));
        return command;
    }

    private static async Task<int> RunAsync(IReadOnlyList<ReferenceSystem> systems, int? basePort)
    {
        using var signals = new ShutdownSignals();
        var runner = new DemoRunner(Console.Out, basePort, TimeProvider.System);
        var table = new TextTable("document", "system", "checks", "seconds", "result");
        List<DemoOutcome> outcomes = [];
        foreach (var system in systems)
        {
            var result = await runner.RunAsync(system, signals.ShutdownToken);
            table.AddRow(
                $"{system.Document}",
                system.Name,
                $"{result.PassedCheckCount}",
                $"{result.Duration.TotalSeconds:F1}",
                result.Summary
            );
            outcomes.Add(result.Outcome);
        }

        table.WriteToConsole();
        return GetExitCode(outcomes);
    }
}
