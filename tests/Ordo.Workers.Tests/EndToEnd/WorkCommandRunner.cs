namespace Ordo.Workers.Tests.EndToEnd;

/// <summary>The verb as a process.</summary>
internal static class WorkCommandRunner
{
    /// <summary>Starts <c>ordo work …</c>.</summary>
    public static TestProcess Start(params IReadOnlyList<string> arguments) =>
        TestProcess.StartOrdo(Path.GetTempPath(), ["work", .. arguments]);

    /// <summary>Runs <c>ordo work …</c> to its end.</summary>
    public static Task<ProcessResult> RunAsync(params IReadOnlyList<string> arguments) =>
        TestProcess.RunOrdoAsync(Path.GetTempPath(), ["work", .. arguments]);
}
