using System.CommandLine.Help;
using System.CommandLine.Invocation;
using Ordo.Simulation;
using Ordo.TestKit;

namespace Ordo.Simulator;

/// <summary>
/// Runs seeds on all cores and prints the totals. A failed seed is replayed with tracing and must fail in the same way,
/// because a run depends only on its seed and the code.
/// </summary>
internal static class SimulateCommand
{
    /// <summary>Runs the command. Returns 0 on success, 1 if a check failed, and 2 for invalid arguments.</summary>
    public static int Run(string[] args)
    {
        var command = SimulateOptions.CreateCommand(options =>
        {
            Console.WriteLine($"seeds from {options.FirstSeed}");
            return Run(options, Console.Out);
        });
        command.Options.Add(new HelpOption());

        var parsed = command.Parse(args);
        var exitCode = parsed.Invoke();
        return parsed.Action is ParseErrorAction ? 2 : exitCode;
    }

    /// <summary>Runs the seeds that the options select, and prints the failures and totals.</summary>
    public static int Run(SimulateOptions options, TextWriter output)
    {
        var totals = new RunTotals();
        var stop = false;
        long next = -1;
        var workers = Math.Min(Environment.ProcessorCount, options.MaxSeeds);
        Parallel.For(0, workers, new ParallelOptions { MaxDegreeOfParallelism = workers }, _ =>
        {
            while (
                !Volatile.Read(ref stop)
                && totals.SimulatedTime < options.MaxSimulatedTime
                && Interlocked.Increment(ref next) is var number
                && number < options.MaxSeeds
            )
            {
                var run = RunSeed(options, options.FirstSeed + (ulong)number, output);
                totals.Add(run);
                if (
                    options.StopsAtFirstFailure
                    && run.Violation is { CheckerName: not SimulationResult.CoverageCheckerName }
                )
                {
                    Volatile.Write(ref stop, true);
                }

                if (totals.TryClaimProgressReport())
                {
                    Console.Error.WriteLine(totals.FormatProgress());
                }
            }
        });
        foreach (var line in totals.FormatReport())
        {
            output.WriteLine(line);
        }

        foreach (var kind in options.FaultThemeName is null ? totals.GetMissingCoverage() : [])
        {
            output.WriteLine($"FAILED the fault or event '{kind}' never happened");
        }

        return totals.FailedSeedCount > 0 || (options.FaultThemeName is null && totals.GetMissingCoverage().Count > 0)
            ? 1
            : 0;
    }

    private static SimulationResult RunSeed(SimulateOptions options, ulong seed, TextWriter output)
    {
        var run = options.WritesTrace
            ? RunWithTrace(options, seed, output)
            : SimulationResult.RunSeed(seed, options.FaultThemeName);
        if (run.Violation is not null && !options.WritesTrace && !options.StopsAtFirstFailure)
        {
            ReplayFailedSeed(options, run, output);
        }
        else if (run.Violation is not null)
        {
            TextWriter.Synchronized(output).WriteLine($"FAILED {run.FailureMessage}");
        }

        return run;
    }

    private static void ReplayFailedSeed(SimulateOptions options, SimulationResult failed, TextWriter output)
    {
        var theme = options.FaultThemeName is null ? "" : $" --theme '{options.FaultThemeName}'";
        var lines = new StringWriter();
        lines.WriteLine($"FAILED {failed.FailureMessage}");
        lines.WriteLine($"  replay: ./test simulate --seed {failed.Seed}{theme}");
        var replay = RunWithTrace(options, failed.Seed, lines);
        if (replay.EventCount != failed.EventCount || replay.Violation?.Message != failed.Violation!.Message)
        {
            lines.WriteLine(
                $"  the replay differed ({replay.EventCount} events, {replay.Violation?.Message ?? "no failure"}): the simulator is not deterministic"
            );
        }

        TextWriter.Synchronized(output).Write(lines);
    }

    private static SimulationResult RunWithTrace(SimulateOptions options, ulong seed, TextWriter output)
    {
        var file = Path.Combine(Repository.CreateArtifactsDirectory("simulator"), $"seed-{seed}.txt");
        using var trace = new StreamWriter(file);
        var run = SimulationResult.RunSeed(seed, options.FaultThemeName, trace);
        TextWriter.Synchronized(output).WriteLine($"  trace: {file}");
        return run;
    }
}
