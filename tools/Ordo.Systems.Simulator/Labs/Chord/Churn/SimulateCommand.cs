using System.Globalization;
using System.Security.Cryptography;
using Ordo.Simulation;

namespace Ordo.Systems.Simulator.Labs.Chord.Churn;

/// <summary>Runs many seeds in parallel and prints totals, or replays one seed with a trace.</summary>
internal static class SimulateCommand
{
    private const int DefaultSeedCount = 100;

    /// <summary>
    /// If the command simulates at least this many seeds, it also checks that every kind of fault occurred.
    /// </summary>
    private const int MinSeedsForFaultCoverageCheck = 60;

    /// <summary>Runs the command. Returns 0 on success, 1 if a check failed, or 2 for invalid arguments.</summary>
    public static int Run(ReadOnlySpan<string> args, TextWriter output)
    {
        int? seedCount = null;
        ulong? firstSeed = null;
        ChurnMode? mode = null;
        var onlyDepartures = false;
        for (var i = 0; i < args.Length; i++)
        {
            var value = i + 1 < args.Length ? args[i + 1] : "";
            switch (args[i])
            {
                case "--seeds" when int.TryParse(value, CultureInfo.InvariantCulture, out var number) && number > 0:
                    (seedCount, i) = (number, i + 1);
                    break;
                case "--seed" when ulong.TryParse(value, CultureInfo.InvariantCulture, out var number):
                    (firstSeed, i) = (number, i + 1);
                    break;
                case "--mode" when Enum.TryParse<ChurnMode>(value, ignoreCase: true, out var parsedMode):
                    (mode, i) = (parsedMode, i + 1);
                    break;
                case "--departures":
                    onlyDepartures = true;
                    break;
                default:
                    Console.Error.WriteLine(
                        $"simulate: invalid argument '{args[i]} {value}'. Expected --seeds N, --seed S, --departures, or --mode with one of: {string.Join(", ", Enum.GetNames<ChurnMode>())}."
                    );
                    return 2;
            }
        }

        if (seedCount is null && firstSeed is { } seed)
        {
            return onlyDepartures
                ? RunMassDepartureScenarios(seed, 1, output, trace: output)
                : ReplaySeed(seed, mode, output);
        }

        firstSeed ??= (ulong)RandomNumberGenerator.GetInt32(1, int.MaxValue);
        seedCount ??= DefaultSeedCount;
        return onlyDepartures
            ? RunMassDepartureScenarios(firstSeed.Value, seedCount.Value, output, trace: null)
            : RunSeeds(firstSeed.Value, seedCount.Value, mode, output);
    }

    private static int RunMassDepartureScenarios(ulong firstSeed, int seedCount, TextWriter output, TextWriter? trace)
    {
        output.WriteLine($"seeds {firstSeed} to {firstSeed + (ulong)seedCount - 1}");
        var failed = 0;
        var failedHandoverCount = 0;
        for (var seed = firstSeed; seed < firstSeed + (ulong)seedCount; seed++)
        {
            try
            {
                failedHandoverCount += MassDepartureScenario.Run(seed, trace) ? 0 : 1;
            }
            catch (InvariantViolationException violation)
            {
                failed++;
                output.WriteLine($"FAILED seed {seed}: {violation.Message}");
                output.WriteLine($"  replay: ./test simulate chord --departures --seed {seed}");
            }
        }

        output.WriteLine(
            $"{seedCount} seeds, {failed} failed. In {failedHandoverCount} seeds, a node reported a failed handover."
        );
        return failed > 0 ? 1 : 0;
    }

    private static int ReplaySeed(ulong seed, ChurnMode? mode, TextWriter output)
    {
        var run = ChurnRun.Run(seed, mode, output);
        PrintFailureIfAny(run, mode, output);
        return run.Violation is null ? 0 : 1;
    }

    private static int RunSeeds(ulong firstSeed, int seedCount, ChurnMode? mode, TextWriter output)
    {
        output.WriteLine($"seeds {firstSeed} to {firstSeed + (ulong)seedCount - 1}");
        var totals = new ChurnTotals();
        Parallel.For(0, seedCount, number =>
        {
            var run = ChurnRun.Run(firstSeed + (ulong)number, mode);
            lock (totals)
            {
                totals.Add(run);
                PrintFailureIfAny(run, mode, output);
            }
        });
        foreach (var line in totals.FormatReport())
        {
            output.WriteLine(line);
        }

        var missing =
            seedCount >= MinSeedsForFaultCoverageCheck && mode is null ? totals.GetNeverInjectedFaultKinds() : [];
        foreach (var kind in missing)
        {
            output.WriteLine($"FAILED the fault '{kind}' was never injected");
        }

        return totals.FailedSeedCount > 0 || missing.Count > 0 ? 1 : 0;
    }

    private static void PrintFailureIfAny(ChurnRun run, ChurnMode? mode, TextWriter output)
    {
        if (run.Violation is not null)
        {
            output.WriteLine($"FAILED {run.FailureMessage}");
            output.WriteLine(
                $"  replay: ./test simulate chord --seed {run.Seed}{(mode is null ? "" : $" --mode {mode}")}"
            );
        }
    }
}
