namespace Ordo.Transfer.Sending;

/// <summary>Reports the sender's status and progress.</summary>
internal interface ISenderReporter
{
    /// <summary>Writes a status line in the format of the original lab's client.</summary>
    void WriteStopAndWaitStatusLine(string line);

    void ReportProgress(string name, long ackedBytes, long size);
}
