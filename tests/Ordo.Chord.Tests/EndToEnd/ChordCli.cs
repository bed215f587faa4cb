namespace Ordo.Chord.Tests.EndToEnd;

/// <summary>The verb as a process.</summary>
internal static class ChordCli
{
    /// <summary>What names the node to talk to, when no argument does.</summary>
    public static Dictionary<string, string> CreateNodeEnvironment(string node) => new() { ["ORDO_CHORD_NODE"] = node };

    /// <summary>Starts <c>ordo chord …</c>.</summary>
    public static TestProcess Start(string directory, params IReadOnlyList<string> arguments) =>
        TestProcess.StartOrdo(directory, ["chord", .. arguments]);

    /// <summary>Starts <c>ordo chord …</c> as the leader of a group of processes.</summary>
    public static TestProcess StartProcessGroup(string directory, params IReadOnlyList<string> arguments) =>
        TestProcess.StartProcessGroup(directory, Repository.OrdoExecutable, ["chord", .. arguments]);

    /// <summary>Runs <c>ordo chord …</c> to its end, with this on its standard input.</summary>
    public static Task<ProcessResult> RunAsync(
        string directory,
        string input,
        params IReadOnlyList<string> arguments
    ) => TestProcess.RunAsync(directory, Repository.OrdoExecutable, ["chord", .. arguments], input: input);
}
