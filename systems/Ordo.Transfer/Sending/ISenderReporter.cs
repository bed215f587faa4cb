namespace Ordo.Transfer.Sending;

/// <summary>Where a sender tells what happens.</summary>
internal interface ISenderReporter
{
    /// <summary>A line of the published client.</summary>
    void WriteStopAndWaitStatusLine(string line);

    void ReportProgress(string name, long ackedBytes, long size);
}
