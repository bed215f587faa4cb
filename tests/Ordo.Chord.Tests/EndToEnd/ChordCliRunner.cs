namespace Ordo.Chord.Tests.EndToEnd;

/// <summary>The verb as a process.</summary>
internal static class ChordCliRunner
{
    /// <summary>What names the node to talk to, when no argument does.</summary>
    public static Dictionary<string, string> CreateNodeAddressEnvironment(string node) =>
        new() { ["ORDO_CHORD_NODE"] = node };

    /// <summary>Starts <c>ordo chord …</c>.</summary>
    public static TestChildProcess StartProcess(string directory, params IReadOnlyList<string> arguments) =>
        TestChildProcess.StartOrdo(directory, ["chord", .. arguments]);

    /// <summary>Starts <c>ordo chord …</c> as the leader of a group of processes.</summary>
    public static TestChildProcess StartProcessGroup(string directory, params IReadOnlyList<string> arguments) =>
        TestChildProcess.StartInNewProcessGroup(directory, Repository.OrdoExecutablePath, ["chord", .. arguments]);

    /// <summary>Runs <c>ordo chord …</c> to its end, with this on its standard input.</summary>
    public static Task<ProcessResult> RunToExitAsync(
        string directory,
        string input,
        params IReadOnlyList<string> arguments
    ) => TestChildProcess.RunAsync(directory, Repository.OrdoExecutablePath, ["chord", .. arguments], input: input);
}
