namespace Ordo.Chord.Tests.EndToEnd;

/// <summary>Runs <c>ordo chord</c> as a child process.</summary>
internal static class ChordCliRunner
{
    /// <summary>Creates the environment variables that tell the CLI which node to connect to by default.</summary>
    public static Dictionary<string, string> CreateNodeAddressEnvironment(string node) =>
        new() { ["ORDO_CHORD_NODE"] = node };

    /// <summary>Starts <c>ordo chord …</c>.</summary>
    public static TestChildProcess StartProcess(string directory, params IReadOnlyList<string> arguments) =>
        TestChildProcess.StartOrdo(directory, ["chord", .. arguments]);

    /// <summary>Starts <c>ordo chord …</c> as a process group leader.</summary>
    public static TestChildProcess StartProcessGroup(string directory, params IReadOnlyList<string> arguments) =>
        TestChildProcess.StartInNewProcessGroup(directory, Repository.OrdoExecutablePath, ["chord", .. arguments]);

    /// <summary>Runs <c>ordo chord …</c> to completion with the given standard input.</summary>
    public static Task<ProcessResult> RunToExitAsync(
        string directory,
        string input,
        params IReadOnlyList<string> arguments
    ) => TestChildProcess.RunAsync(directory, Repository.OrdoExecutablePath, ["chord", .. arguments], input: input);
}
