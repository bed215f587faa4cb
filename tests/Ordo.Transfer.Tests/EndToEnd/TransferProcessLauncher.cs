namespace Ordo.Transfer.Tests.EndToEnd;

internal static class TransferProcessLauncher
{
    /// <summary>Starts <c>ordo transfer …</c>.</summary>
    public static TestChildProcess StartTransferCommand(params IReadOnlyList<string> arguments) =>
        TestChildProcess.StartOrdo(Path.GetTempPath(), ["transfer", .. arguments]);

    /// <summary>Starts the Python peer, which requires Python to be installed.</summary>
    public static TestChildProcess StartPythonPeer(params IReadOnlyList<string> arguments) =>
        Python.StartScript("StopAndWait/peer.py", [], arguments);
}
