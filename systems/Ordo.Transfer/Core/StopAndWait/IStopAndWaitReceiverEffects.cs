namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>What a <see cref="StopAndWaitReceiver"/> has done by its shell.</summary>
/// <remarks>
/// Each session has its own number, so that a late answer of the disk never meets the session after it.
/// </remarks>
internal interface IStopAndWaitReceiverEffects
{
    void SendDatagram(PeerEndPoint to, ReadOnlySpan<byte> datagram);

    /// <summary>
    /// Takes on a file: its name is one that may be stored, and there is room for it. Nothing is created yet.
    /// </summary>
    /// <returns>
    /// False when it is refused or too much waits for the disk; the client is not told, but begins again.
    /// </returns>
    bool TryBeginFile(long sessionId, PeerEndPoint from, StopAndWaitStartMessage start);

    /// <summary>Takes over the next bytes of a file.</summary>
    /// <returns>False when there is no room for them now; the client sends them again.</returns>
    bool TryWriteFileData(long sessionId, ReadOnlySpan<byte> bytes);

    /// <summary>
    /// Names the file, then calls <see cref="StopAndWaitReceiver.OnFileStored"/> or <see cref="StopAndWaitReceiver.OnStoreFailed"/>.
    /// </summary>
    void FinishFile(long sessionId);

    /// <summary>Gives up a file and all that is kept of it.</summary>
    void DiscardFile(long sessionId);

    void ReportSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    );

    /// <summary>Somebody begins a file while as many are served as may be; there is no answer.</summary>
    void ReportSessionLimitReached(PeerEndPoint from);

    /// <summary>A data message came from somebody who has no session.</summary>
    void ReportUnknownPeer(PeerEndPoint from);
}

/// <summary>What people are told about a session.</summary>
internal enum StopAndWaitSessionEvent
{
    Started,

    /// <summary>A message came a second time.</summary>
    DuplicateReceived,

    /// <summary>Bytes were taken.</summary>
    Progress,

    /// <summary>The client was silent too long; the session and its bytes are gone.</summary>
    TimedOut,

    /// <summary>The client began something else; the session and its bytes are gone.</summary>
    Replaced,
}
