namespace Ordo.CommandLine;

/// <summary>What only its environment can tell the runtime of a process that shares its machine with others.</summary>
/// <remarks>What the user has set is left alone. docs/BENCHMARKS.md has the figures.</remarks>
public static class ChildRuntime
{
    private const string MinThreads = "DOTNET_ThreadPool_ForceMinWorkerThreads";
    private const string NoTrials = "DOTNET_HillClimbing_Disable";
    private const string CompileDelay = "DOTNET_TC_CallCountingDelayMs";

    public static void Set(IDictionary<string, string?> environment, int processes)
    {
        // Hot code is compiled again at once: every newly called method puts the usual pause off.
        environment.TryAdd(CompileDelay, "0");
        if (processes < 2 || environment.ContainsKey(MinThreads) || environment.ContainsKey(NoTrials))
        {
            return;
        }

        // They share the cores. A pool thread of each for every core would have their short pieces of work wake each
        // other's threads instead of following each other. Work that blocks still gets further threads. Both are read
        // as hexadecimal numbers.
        environment[MinThreads] = $"{Math.Max(1, Environment.ProcessorCount / processes):X}";
        environment[NoTrials] = "1";
    }
}
