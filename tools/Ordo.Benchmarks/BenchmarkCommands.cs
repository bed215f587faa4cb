namespace Ordo.Benchmarks;

internal static class BenchmarkCommands
{
    /// <summary>The words that start this tool, for the examples in its help.</summary>
    public const string CommandLinePrefix = "dotnet run -c Release --project tools/Ordo.Benchmarks --";
}
