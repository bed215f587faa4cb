namespace Ordo.Transfer.Tests.EndToEnd;

/// <summary>The verb as a process, and what it talks to.</summary>
internal static class TransferProcessLauncher
{
    /// <summary>Starts <c>ordo transfer …</c>.</summary>
    public static TestChildProcess StartTransferCommand(params IReadOnlyList<string> arguments) =>
        TestChildProcess.StartOrdo(Path.GetTempPath(), ["transfer", .. arguments]);

    /// <summary>Starts the Python peer; skips the test where there is no Python.</summary>
    public static TestChildProcess StartPythonPeer(params IReadOnlyList<string> arguments) =>
        Python.StartScript("StopAndWait/peer.py", [], arguments);
}
