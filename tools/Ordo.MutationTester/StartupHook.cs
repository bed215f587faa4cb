using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Ordo.MutationTester;

/// <summary>Runs a worker inside a test program, instead of its own entry point.</summary>
[SuppressMessage("Design", "CA1050", Justification = "The runtime looks for this class in the global namespace.")]
[SuppressMessage("Design", "MA0047", Justification = "The runtime looks for this class in the global namespace.")]
internal static class StartupHook
{
    public static void Initialize()
    {
        var path = Environment.GetEnvironmentVariable(MutationJob.PathVariable)!;
        new MutationWorker(JsonSerializer.Deserialize<MutationJob>(File.ReadAllText(path))!).Run();
        Environment.Exit(0);
    }
}
