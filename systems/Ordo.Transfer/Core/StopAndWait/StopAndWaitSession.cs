using Ordo.Primitives;

namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>The receiver's state for one file from one client.</summary>
internal sealed class StopAndWaitSession(long id, PeerEndPoint peer, StopAndWaitStartMessage start)
{
    public long Id { get; } = id;

    public PeerEndPoint Peer { get; } = peer;

    public StopAndWaitStartMessage StartMessage { get; } = start;

    public long ExpectedSequenceNumber { get; set; } = start.SequenceNumber + 1;

    public long ReceivedBytes { get; set; }

    public StopAndWaitSessionState State { get; set; }

    public bool IsStartAcknowledged { get; set; }

    public Instant ExpiresAt { get; set; }

    /// <summary>
    /// The time at which the receiver next checks whether this session has expired. It is never later than
    /// <see cref="ExpiresAt"/>.
    /// </summary>
    public Instant NextExpiryCheckAt { get; set; }

    /// <summary>
    /// The time at which the client first repeated its start message. New data resets the value to
    /// <see cref="Instant.DistantPast"/>.
    /// </summary>
    public Instant DuplicateStartReceivedAt { get; set; } = Instant.DistantPast;

    /// <summary>
    /// The sequence number that the receiver sent in its final acknowledgment of this client's previous file. The
    /// receiver keeps it in case that acknowledgment was lost. The value is -1 if there is no such file.
    /// </summary>
    public long PreviousSessionFinalAckNumber { get; set; } = -1;

    /// <summary>Whether only the start message has arrived.</summary>
    public bool IsHalfOpen => ReceivedBytes == 0 && ExpectedSequenceNumber == StartMessage.SequenceNumber + 1;

    public bool HasReceivedAllBytes => ReceivedBytes == StartMessage.FileSize;
}

internal enum StopAndWaitSessionState
{
    /// <summary>More data is expected.</summary>
    Receiving,

    /// <summary>All data has arrived, and the host is moving the file to its final name.</summary>
    Storing,

    /// <summary>The file is stored under its final name.</summary>
    Finished,
}
