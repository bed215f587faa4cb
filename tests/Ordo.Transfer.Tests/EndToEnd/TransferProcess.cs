namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>The verb as a process, and what it talks to.</summary>
internal static class TransferProcess
{
    /// <summary>Starts <c>ordo transfer …</c>.</summary>
    public static TestProcess Start(params IReadOnlyList<string> arguments) =>
        TestProcess.StartOrdo(Path.GetTempPath(), ["transfer", .. arguments]);

    /// <summary>Starts the Python peer; skips the test where there is no Python.</summary>
    public static TestProcess StartPythonPeer(params IReadOnlyList<string> arguments) =>
        Python.StartScript("StopAndWait/peer.py", [], arguments);
}
