using Ordo.Primitives;

namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>One client's file at the receiver.</summary>
internal sealed class StopAndWaitSession(long id, PeerEndPoint peer, StopAndWaitStartMessage start)
{
    public long Id { get; } = id;

    public PeerEndPoint Peer { get; } = peer;

    public StopAndWaitStartMessage StartMessage { get; } = start;

    /// <summary>The number of the message that is waited for.</summary>
    public long ExpectedSequenceNumber { get; set; } = start.SequenceNumber + 1;

    /// <summary>How many bytes are taken over.</summary>
    public long ReceivedBytes { get; set; }

    public StopAndWaitSessionState State { get; set; }

    public bool IsStartAcknowledged { get; set; }

    /// <summary>When it is removed unless something happens before.</summary>
    public Instant ExpiresAt { get; set; }

    /// <summary>When it is looked at: at its deadline, or before.</summary>
    public Instant NextExpiryCheckAt { get; set; }

    /// <summary>When its start came again though data had come; never again since the last data.</summary>
    public Instant DuplicateStartReceivedAt { get; set; } = Instant.DistantPast;

    /// <summary>
    /// Acknowledges the last message of the client's file before this one, if that was lost; -1 when there was none.
    /// </summary>
    public long PreviousSessionFinalAckNumber { get; set; } = -1;

    /// <summary>Whether nothing but the start has come.</summary>
    public bool IsHalfOpen => ReceivedBytes == 0 && ExpectedSequenceNumber == StartMessage.SequenceNumber + 1;

    public bool HasReceivedAllBytes => ReceivedBytes == StartMessage.FileSize;
}

/// <summary>How far a session has come.</summary>
internal enum StopAndWaitSessionState
{
    /// <summary>Bytes are missing.</summary>
    Receiving,

    /// <summary>All bytes are there, and the disk has not yet said that the file stands.</summary>
    Storing,

    /// <summary>The file stands.</summary>
    Finished,
}
