using Ordo.Primitives;
using Ordo.TestKit;

namespace Ordo.Benchmarks;

/// <summary>States when a benchmark ran, and what it measured.</summary>
internal static class ReportHeader
{
    public static void Write(IEnumerable<string> versions)
    {
        var commit = ProductVersion.InformationalVersion.Split('+').ElementAtOrDefault(1) ?? "unknown";
        Console.Out.WriteLine(
            $"{DateTime.UtcNow:yyyy-MM-dd}, commit {commit}, .NET {Environment.Version}, "
                + $"{Environment.ProcessorCount} cores"
        );
        Console.Out.WriteLine(string.Join(", ", versions));
    }

    /// <summary>Returns the version and commit of an executable, or of this program if it is null.</summary>
    public static async Task<string> GetOrdoVersionAsync(string? executable)
    {
        if (executable is null)
        {
            return $"{ProductVersion.InformationalVersion} (JIT)";
        }

        var result = await TestChildProcess.RunAsync(".", executable, ["--version"]);
        return $"{result.AssertSuccess()[0]} ({executable})";
    }
}
