using System.Globalization;
using System.Security.Cryptography;
using Ordo.Simulation;

namespace Ordo.Chord.Simulator;

/// <summary>
/// Runs seeds on all cores, one world for each thread, and shows totals; one seed by itself is run with its trace.
/// </summary>
internal static class SimulateCommand
{
    private const int DefaultSeeds = 100;

    /// <summary>From so many seeds on each kind of fault must have happened.</summary>
    private const int SeedsForAllKinds = 60;

    /// <summary>
    /// Runs the command. 0: every promise was kept; 1: one was broken; 2: the command line cannot be read.
    /// </summary>
    public static int Run(ReadOnlySpan<string> args, TextWriter output)
    {
        int? seeds = null;
        ulong? first = null;
        ChurnMode? mode = null;
        var onlyDepartures = false;
        for (var i = 0; i < args.Length; i++)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            switch (args[i])
            {
                case "--seeds" when int.TryParse(value, CultureInfo.InvariantCulture, out var number) && number > 0:
                    (seeds, i) = (number, i + 1);
                    break;
                case "--seed" when ulong.TryParse(value, CultureInfo.InvariantCulture, out var number):
                    (first, i) = (number, i + 1);
                    break;
                case "--mode" when Enum.TryParse<ChurnMode>(value, ignoreCase: true, out var named):
                    (mode, i) = (named, i + 1);
                    break;
                case "--departures":
                    onlyDepartures = true;
                    break;
                default:
                    Console.Error.WriteLine(
                        $"simulate: cannot take '{args[i]} {value}'. Expected --seeds N, --seed S, --departures, or --mode with one of: {string.Join(", ", Enum.GetNames<ChurnMode>())}."
                    );
                    return 2;
            }
        }

        if (seeds is null && first is { } seed)
        {
            return onlyDepartures ? RunDepartures(seed, 1, output, trace: output) : Replay(seed, mode, output);
        }

        first ??= (ulong)RandomNumberGenerator.GetInt32(1, int.MaxValue);
        seeds ??= DefaultSeeds;
        return onlyDepartures
            ? RunDepartures(first.Value, seeds.Value, output, trace: null)
            : RunAll(first.Value, seeds.Value, mode, output);
    }

    private static int RunDepartures(ulong first, int seeds, TextWriter output, TextWriter? trace)
    {
        output.WriteLine($"seeds {first} to {first + (ulong)seeds - 1}");
        var failed = 0;
        var reported = 0;
        for (var seed = first; seed < first + (ulong)seeds; seed++)
        {
            try
            {
                reported += MassDeparture.Run(seed, trace) ? 0 : 1;
            }
            catch (Violation violation)
            {
                failed++;
                output.WriteLine($"FAILED seed {seed}: {violation.Message}");
                output.WriteLine($"  replay: ./test simulate chord --departures --seed {seed}");
            }
        }

        output.WriteLine($"{seeds} seeds, {failed} failed. In {reported} seeds, a node reported a failed handover.");
        return failed > 0 ? 1 : 0;
    }

    private static int Replay(ulong seed, ChurnMode? mode, TextWriter output)
    {
        var run = ChurnRun.Run(seed, mode, output);
        Tell(run, mode, output);
        return run.Violation is null ? 0 : 1;
    }

    private static int RunAll(ulong first, int seeds, ChurnMode? mode, TextWriter output)
    {
        output.WriteLine($"seeds {first} to {first + (ulong)seeds - 1}");
        var totals = new ChurnTotals();
        Parallel.For(0, seeds, number =>
        {
            var run = ChurnRun.Run(first + (ulong)number, mode);
            lock (totals)
            {
                totals.Add(run);
                Tell(run, mode, output);
            }
        });
        foreach (var line in totals.Lines())
        {
            output.WriteLine(line);
        }

        var missing = seeds >= SeedsForAllKinds && mode is null ? totals.Missing() : [];
        foreach (var kind in missing)
        {
            output.WriteLine($"FAILED the fault '{kind}' never happened");
        }

        return totals.Failed > 0 || missing.Count > 0 ? 1 : 0;
    }

    private static void Tell(ChurnRun run, ChurnMode? mode, TextWriter output)
    {
        if (run.Violation is not null)
        {
            output.WriteLine($"FAILED {run.Failure}");
            output.WriteLine(
                $"  replay: ./test simulate chord --seed {run.Seed}{(mode is null ? "" : $" --mode {mode}")}"
            );
        }
    }
}
