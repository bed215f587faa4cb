namespace Ordo.Transfer.Sending;

/// <summary>Reports the sender's status and progress.</summary>
internal interface ISenderReporter
{
    /// <summary>
    /// Writes a status line of a stop-and-wait transfer, such as a line from
    /// <see cref="StopAndWaitClientConsoleText"/>.
    /// </summary>
    void WriteStopAndWaitStatusLine(string line);

    void ReportProgress(string name, long ackedBytes, long size);
}
