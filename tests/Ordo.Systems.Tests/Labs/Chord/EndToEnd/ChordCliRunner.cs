namespace Ordo.Systems.Tests.Labs.Chord.EndToEnd;

/// <summary>Runs <c>ordo systems chord</c> as a child process.</summary>
internal static class ChordCliRunner
{
    /// <summary>Creates the environment variables that tell the CLI which node to connect to by default.</summary>
    public static Dictionary<string, string> CreateNodeAddressEnvironment(string node) =>
        new() { ["CHORD_NODE"] = node };

    /// <summary>Starts <c>ordo systems chord …</c>.</summary>
    public static TestChildProcess StartProcess(string directory, params IReadOnlyList<string> arguments) =>
        SystemsProcess.Start(directory, ["chord", .. arguments]);

    /// <summary>Starts <c>ordo systems chord …</c> as a process group leader.</summary>
    public static TestChildProcess StartProcessGroup(string directory, params IReadOnlyList<string> arguments) =>
        TestChildProcess.StartInNewProcessGroup(directory, Repository.SystemsExecutablePath, ["chord", .. arguments]);

    /// <summary>Runs <c>ordo systems chord …</c> to completion with the given standard input.</summary>
    public static Task<ProcessResult> RunToExitAsync(
        string directory,
        string input,
        params IReadOnlyList<string> arguments
    ) => TestChildProcess.RunAsync(directory, Repository.SystemsExecutablePath, ["chord", .. arguments], input: input);
}
