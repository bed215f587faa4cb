namespace Ordo.Workers.Tests.EndToEnd;

/// <summary>Runs <c>ordo work</c> as a child process.</summary>
internal static class WorkCommandRunner
{
    /// <summary>Starts <c>ordo work …</c>.</summary>
    public static TestChildProcess Start(params IReadOnlyList<string> arguments) =>
        TestChildProcess.StartOrdo(Path.GetTempPath(), ["work", .. arguments]);

    /// <summary>Runs <c>ordo work …</c> and waits for it to exit.</summary>
    public static Task<ProcessResult> RunAsync(params IReadOnlyList<string> arguments) =>
        TestChildProcess.RunOrdoAsync(Path.GetTempPath(), ["work", .. arguments]);
}
