namespace Ordo.Benchmarks;

internal static class BenchmarkCommands
{
    /// <summary>The words that start this tool, for the examples in its help.</summary>
    public const string CommandLinePrefix = "dotnet run -c Release --project tools/Ordo.Benchmarks --";

    /// <summary>The build that the members run, or null if they run this program.</summary>
    public static string? OrdoExecutable =>
        Environment.GetEnvironmentVariable("ORDO_EXE") is { Length: > 0 } path ? path : null;
}
