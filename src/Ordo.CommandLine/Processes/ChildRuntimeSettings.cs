namespace Ordo.CommandLine;

/// <summary>What only its environment can tell the runtime of a process that shares its machine with others.</summary>
/// <remarks>What the user has set is left alone. docs/BENCHMARKS.md has the figures.</remarks>
public static class ChildRuntimeSettings
{
    private const string MinThreadsVariable = "DOTNET_ThreadPool_ForceMinWorkerThreads";
    private const string DisableHillClimbingVariable = "DOTNET_HillClimbing_Disable";
    private const string TieredCompilationDelayVariable = "DOTNET_TC_CallCountingDelayMs";

    public static void ApplyToEnvironment(IDictionary<string, string?> environment, int processCount)
    {
        // Hot code is compiled again at once: every newly called method puts the usual pause off.
        environment.TryAdd(TieredCompilationDelayVariable, "0");
        if (
            processCount < 2
            || environment.ContainsKey(MinThreadsVariable)
            || environment.ContainsKey(DisableHillClimbingVariable)
        )
        {
            return;
        }

        // They share the cores. A pool thread of each for every core would have their short pieces of work wake each
        // other's threads instead of following each other. Work that blocks still gets further threads. Both are read
        // as hexadecimal numbers.
        environment[MinThreadsVariable] = $"{Math.Max(1, Environment.ProcessorCount / processCount):X}";
        environment[DisableHillClimbingVariable] = "1";
    }
}
