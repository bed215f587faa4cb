namespace Ordo.CommandLine;

/// <summary>Tunes the .NET runtime of child processes that share one machine, using environment variables.</summary>
/// <remarks>Variables that the user has set are not changed.</remarks>
public static class ChildRuntimeSettings
{
    private const string MinThreadsVariable = "DOTNET_ThreadPool_ForceMinWorkerThreads";
    private const string DisableHillClimbingVariable = "DOTNET_HillClimbing_Disable";
    private const string TieredCompilationDelayVariable = "DOTNET_TC_CallCountingDelayMs";

    public static void ApplyToEnvironment(IDictionary<string, string?> environment, int processCount)
    {
        // Optimize hot code immediately. The default delay restarts whenever a new method is called.
        environment.TryAdd(TieredCompilationDelayVariable, "0");
        if (
            processCount < 2
            || environment.ContainsKey(MinThreadsVariable)
            || environment.ContainsKey(DisableHillClimbingVariable)
        )
        {
            return;
        }

        // Divide the cores among the processes. With one pool thread per core in every process, short work items would
        // wake other threads instead of running consecutively. The pool still adds threads if work blocks. The runtime
        // parses both values as hexadecimal.
        environment[MinThreadsVariable] = $"{Math.Max(1, Environment.ProcessorCount / processCount):X}";
        environment[DisableHillClimbingVariable] = "1";
    }
}
