namespace Ordo.CommandLine;

/// <summary>Tunes the .NET runtime of child processes that share one machine, using environment variables.</summary>
/// <remarks>Variables that the user has set are not changed.</remarks>
public static class ChildRuntimeSettings
{
    private const string MinThreadsVariable = "DOTNET_ThreadPool_ForceMinWorkerThreads";
    private const string DisableHillClimbingVariable = "DOTNET_HillClimbing_Disable";
    private const string TieredCompilationDelayVariable = "DOTNET_TC_CallCountingDelayMs";

    /// <summary>
    /// Lets the JIT optimize frequently called methods right away. By default, it waits until no new method has been
    /// called for 100 ms, which can postpone optimization for a long time.
    /// </summary>
    public static void OptimizeWithoutDelay(IDictionary<string, string?> environment) =>
        environment.TryAdd(TieredCompilationDelayVariable, "0");

    public static void ApplyToEnvironment(IDictionary<string, string?> environment, int processCount)
    {
        OptimizeWithoutDelay(environment);
        if (
            processCount < 2
            || environment.ContainsKey(MinThreadsVariable)
            || environment.ContainsKey(DisableHillClimbingVariable)
        )
        {
            return;
        }

        // Give each process's thread pool an equal part of the cores. By default, every process has one thread per
        // core, and waking those threads costs more than running short work items one after another. The pool still
        // adds threads if work blocks. The runtime parses these variables as hexadecimal.
        environment[MinThreadsVariable] = $"{Math.Max(1, Environment.ProcessorCount / processCount):X}";
        environment[DisableHillClimbingVariable] = "1";
    }
}
