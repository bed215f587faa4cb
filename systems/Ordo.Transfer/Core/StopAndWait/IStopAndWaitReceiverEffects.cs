namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>
/// The I/O that a <see cref="StopAndWaitReceiver"/> requests from its host. The host is the code that runs the state
/// machine and accesses the network and the disk.
/// </summary>
/// <remarks>
/// The host reports the result of storing a file by session ID. IDs are never reused, so a late result cannot affect a
/// newer session.
/// </remarks>
internal interface IStopAndWaitReceiverEffects
{
    void SendDatagram(PeerEndPoint to, ReadOnlySpan<byte> datagram);

    /// <summary>
    /// Accepts a file if its name is valid and the disk has enough space. The file is not created yet.
    /// </summary>
    /// <returns>False if the file is rejected or the host is busy. The client then times out and retries.</returns>
    bool TryBeginFile(long sessionId, PeerEndPoint from, StopAndWaitStartMessage start);

    /// <summary>Queues the next bytes of a file for writing.</summary>
    /// <returns>False if the queue or the disk is full. The client then retransmits the bytes.</returns>
    bool TryWriteFileData(long sessionId, ReadOnlySpan<byte> bytes);

    /// <summary>
    /// Starts moving a complete file to its final name. The host must later call
    /// <see cref="StopAndWaitReceiver.OnFileStored"/> or <see cref="StopAndWaitReceiver.OnStoreFailed"/>.
    /// </summary>
    void FinishFile(long sessionId);

    /// <summary>Deletes an incomplete file.</summary>
    void DiscardFile(long sessionId);

    void ReportSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    );

    /// <summary>Reports that a start message was ignored because of the session limit.</summary>
    void ReportSessionLimitReached(PeerEndPoint from);

    /// <summary>Reports a data message from a peer that has no session.</summary>
    void ReportUnknownPeer(PeerEndPoint from);
}

/// <summary>A session event that is reported to the user.</summary>
internal enum StopAndWaitSessionEvent
{
    Started,

    DuplicateReceived,

    /// <summary>The receiver accepted more data.</summary>
    Progress,

    /// <summary>The session and its data were discarded because the client was idle.</summary>
    TimedOut,

    /// <summary>The session and its data were discarded because the client started another transfer.</summary>
    Replaced,
}
