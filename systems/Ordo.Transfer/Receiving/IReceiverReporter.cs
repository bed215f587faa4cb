using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Receiving;

/// <summary>Where a receiver tells what happens. It must not wait for whoever reads it.</summary>
internal interface IReceiverReporter
{
    void OnReady();

    /// <summary>Something happened in a session of the classic protocol.</summary>
    void OnStopAndWaitSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    );

    /// <summary>A file stands in the directory.</summary>
    /// <param name="isFastMode">Whether it came in the fast mode.</param>
    void OnFileStored(PeerEndPoint from, string requestedName, string name, long size, bool isFastMode);

    /// <summary>
    /// A file is given up; of a classic one that was <see cref="FileFailureKind.Interrupted"/>, <see cref="OnStopAndWaitSessionEvent"/> tells.
    /// </summary>
    /// <param name="reason">Why in words, as the end of a sentence without its full stop.</param>
    void OnFileFailed(FileFailureKind kind, PeerEndPoint from, string requestedName, long size, string reason);

    /// <summary>Something is to be known by whoever runs the receiver, as one line.</summary>
    void Warn(string line);
}
