using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Receiving;

/// <summary>Reports the receiver's events. Implementations must not block.</summary>
internal interface IReceiverReporter
{
    void OnReady();

    void OnStopAndWaitSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    );

    void OnFileStored(PeerEndPoint from, string requestedName, string name, long size, bool isFastMode);

    /// <summary>
    /// Reports a file that was not stored. Interrupted stop-and-wait transfers are reported through
    /// <see cref="OnStopAndWaitSessionEvent"/> instead.
    /// </summary>
    /// <param name="reason">The reason, as a clause without a final period.</param>
    void OnFileFailed(FileFailureKind kind, PeerEndPoint from, string requestedName, long size, string reason);

    void Warn(string line);
}
