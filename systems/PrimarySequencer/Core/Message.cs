namespace Ordo.Systems.PrimarySequencer.Core;

/// <summary>
/// An input or output of a server. The primary-backup protocol and the multicast protocol share this type.
/// </summary>
internal abstract record Message;

/// <summary>A client asks for the next ID.</summary>
internal sealed record GetIdRequest : Message;

/// <summary>The response to a client that gets an ID.</summary>
internal sealed record IdIssuedResponse(long Id) : Message;

/// <summary>The response to a client that gets no ID.</summary>
internal sealed record UnavailableResponse(string Reason) : Message;

/// <summary>A backup forwards a client request to the primary.</summary>
internal sealed record InsertIntoQueueMessage(long View, long RequestId) : Message;

/// <summary>
/// Carries the primary's new counter value, which is the last assigned ID, to a backup. The message also serves as
/// the heartbeat. If it lists no requests, it assigns no new ID.
/// </summary>
/// <param name="View">The number of the primary's view.</param>
/// <param name="LastAssignedId">The new value, which is the ID of the last request.</param>
/// <param name="RequestingServerNumber">The server that received the requests from the clients.</param>
/// <param name="RequestIds">The requests that get the consecutive IDs up to <paramref name="LastAssignedId"/>.</param>
/// <param name="IsCommitted">Whether a quorum has stored the value, so that the clients may be answered.</param>
internal sealed record UpdateIdMessage(
    long View,
    long LastAssignedId,
    int RequestingServerNumber,
    IReadOnlyList<long> RequestIds,
    bool IsCommitted
) : Message
{
    public long FirstIssuedId => LastAssignedId - RequestIds.Count + 1;
}

/// <summary>
/// Confirms that a backup has stored an update. A backup that has joined a newer view uses the same message to reject
/// the update.
/// </summary>
/// <param name="View">The backup's view.</param>
/// <param name="AcknowledgedId">The last assigned ID in the update, or 0 for a rejection.</param>
/// <param name="LastStoredId">
/// The highest ID that the backup has stored. It can exceed the ID of the update if an earlier primary was interrupted
/// during a broadcast.
/// </param>
internal sealed record UpdateAck(long View, long AcknowledgedId, long LastStoredId) : Message;

/// <summary>
/// Sent by a server that wants to become the primary of a view. It asks the other servers to reject updates from all
/// older views.
/// </summary>
internal sealed record Prepare(long View) : Message;

/// <summary>
/// The response to <see cref="Prepare"/>. The sender will reject updates from older views from now on, and reports the
/// highest ID that it has stored.
/// </summary>
internal sealed record Promise(long View, long LastStoredId) : Message;

/// <summary>A server that has no primary asks for the status of another server.</summary>
/// <param name="RequesterIncarnation">
/// Identifies the current start of the requesting server. The response repeats this value, so the server can ignore
/// responses to requests from before its restart.
/// </param>
internal sealed record StatusRequest(long RequesterIncarnation) : Message;

/// <summary>The response to a <see cref="StatusRequest"/>.</summary>
internal sealed record StatusResponse(
    long RequesterIncarnation,
    bool HasStoredState,
    bool HasPrimary,
    long View,
    long LastStoredId
) : Message;

/// <summary>One run of the multicast algorithm. The servers start a new epoch after every failure.</summary>
/// <param name="Number">Increases with every new epoch.</param>
/// <param name="BaseId">The first request of the epoch gets the ID <c>BaseId + 1</c>.</param>
internal readonly record struct MulticastEpoch(long Number, long BaseId)
{
    public bool IsAfter(MulticastEpoch other) => (Number, BaseId).CompareTo((other.Number, other.BaseId)) > 0;
}

/// <summary>A message of the multicast protocol.</summary>
internal abstract record EpochMessage(MulticastEpoch Epoch) : Message;

/// <summary>
/// Announces that the sender has joined an epoch. Unless <paramref name="IsResponse"/> is true, the receiver answers
/// with a join message of its own.
/// </summary>
internal sealed record JoinEpochMessage(MulticastEpoch Epoch, bool IsResponse) : EpochMessage(Epoch);

/// <summary>
/// A message that must arrive in the order in which it was sent. Each sender's sequence numbers restart at 0 in every
/// epoch.
/// </summary>
internal abstract record FifoMessage(MulticastEpoch Epoch, long SequenceNumber) : EpochMessage(Epoch);

/// <summary>A client request, stamped with the sender's logical time.</summary>
internal sealed record MulticastRequest(MulticastEpoch Epoch, long SequenceNumber, long LogicalTime, long RequestId)
    : FifoMessage(Epoch, SequenceNumber);

/// <summary>
/// Acknowledges the request that <paramref name="RequestingServerNumber"/> multicast at
/// <paramref name="RequestLogicalTime"/>.
/// </summary>
internal sealed record MulticastRequestAck(
    MulticastEpoch Epoch,
    long SequenceNumber,
    long SenderLogicalTime,
    long RequestLogicalTime,
    int RequestingServerNumber
) : FifoMessage(Epoch, SequenceNumber);
