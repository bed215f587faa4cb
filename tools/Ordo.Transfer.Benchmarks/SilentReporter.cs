using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Sending;

namespace Ordo.Transfer.Benchmarks;

/// <summary>Records progress without printing, to keep the benchmark's output clean.</summary>
internal sealed class SilentReporter : ISenderReporter, IReceiverReporter
{
    /// <summary>How many bytes of the file the receiver has acknowledged.</summary>
    public long AckedBytes { get; private set; }

    /// <inheritdoc/>
    public void WriteStopAndWaitStatusLine(string line) { }

    /// <inheritdoc/>
    public void ReportProgress(string name, long ackedBytes, long size) => AckedBytes = ackedBytes;

    /// <inheritdoc/>
    public void OnReady() { }

    /// <inheritdoc/>
    public void OnStopAndWaitSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    ) { }

    /// <inheritdoc/>
    public void OnFileStored(PeerEndPoint from, string requestedName, string name, long size, bool isFastMode) { }

    /// <inheritdoc/>
    public void OnFileFailed(
        FileFailureKind kind,
        PeerEndPoint from,
        string requestedName,
        long size,
        string reason
    ) { }

    /// <inheritdoc/>
    public void Warn(string line) { }
}
