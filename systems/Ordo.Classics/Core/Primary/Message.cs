namespace Ordo.Classics.Core.Primary;

/// <summary>An input or output of a server, under either protocol.</summary>
internal abstract record Message;

/// <summary>A client asks for the next ID.</summary>
internal sealed record GetIdRequest : Message;

/// <summary>The response to a client that gets an ID.</summary>
internal sealed record IdIssuedResponse(long Id) : Message;

/// <summary>The response to a client that gets no ID.</summary>
internal sealed record UnavailableResponse(string Reason) : Message;

/// <summary>A backup forwards a client request to the primary.</summary>
internal sealed record InsertIntoQueueMessage(long View, long RequestId) : Message;

/// <summary>The primary broadcasts a new value. Without requests, the message is a heartbeat.</summary>
/// <param name="View">The primary's view.</param>
/// <param name="LastAssignedId">The new value, which is the ID of the last request.</param>
/// <param name="RequestingServerNumber">The server at which the clients wait.</param>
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

/// <summary>A backup has stored an update. With a newer view, the message rejects the update instead.</summary>
/// <param name="View">The backup's view.</param>
/// <param name="AcknowledgedId">The value of the update, or 0 for a rejection.</param>
/// <param name="LastStoredId">The backup's own value, which an earlier view may have left higher.</param>
internal sealed record UpdateAck(long View, long AcknowledgedId, long LastStoredId) : Message;

/// <summary>The owner of a view asks the others to reject all older views.</summary>
internal sealed record Prepare(long View) : Message;

/// <summary>A server rejects older views from now on, and reports its value.</summary>
internal sealed record Promise(long View, long LastStoredId) : Message;

/// <summary>A server that has no primary asks for the status of another server.</summary>
/// <param name="RequesterIncarnation">Identifies the asking process, so that it ignores responses to an earlier one.</param>
internal sealed record StatusRequest(long RequesterIncarnation) : Message;

/// <summary>The response to a <see cref="StatusRequest"/>.</summary>
internal sealed record StatusResponse(
    long RequesterIncarnation,
    bool HasStoredState,
    bool HasPrimary,
    long View,
    long LastStoredId
) : Message;

/// <summary>The host has found that the sender supports only the two published methods.</summary>
internal sealed record LegacyServerDetected : Message;

/// <summary>The published <c>insert_into_queue</c>, which has no view and no request ID.</summary>
internal sealed record LegacyInsertIntoQueueMessage : Message;

/// <summary>The published <c>update_id</c>, which has no view and no request ID.</summary>
internal sealed record LegacyUpdateIdMessage(long Id, int RequestingServerNumber) : Message;

/// <summary>One uninterrupted run of the multicast algorithm.</summary>
/// <param name="Number">Increases with every new epoch.</param>
/// <param name="BaseId">The first message of the epoch gets the ID after this one.</param>
internal readonly record struct MulticastEpoch(long Number, long BaseId)
{
    public bool IsAfter(MulticastEpoch other) => (Number, BaseId).CompareTo((other.Number, other.BaseId)) > 0;
}

/// <summary>A message of the multicast protocol.</summary>
internal abstract record EpochMessage(MulticastEpoch Epoch) : Message;

/// <summary>The sender has joined an epoch. The receiver responds in kind, unless this is already a response.</summary>
internal sealed record JoinEpochMessage(MulticastEpoch Epoch, bool IsResponse) : EpochMessage(Epoch);

/// <summary>A message that must arrive in order. Each sender numbers these from 0 in every epoch.</summary>
internal abstract record FifoMessage(MulticastEpoch Epoch, long SequenceNumber) : EpochMessage(Epoch);

/// <summary>A client request, stamped with the sender's logical time.</summary>
internal sealed record MulticastRequest(MulticastEpoch Epoch, long SequenceNumber, long LogicalTime, long RequestId)
    : FifoMessage(Epoch, SequenceNumber);

/// <summary>Acknowledges the request that <paramref name="RequestingServerNumber"/> multicast at <paramref name="RequestLogicalTime"/>.</summary>
internal sealed record MulticastRequestAck(
    MulticastEpoch Epoch,
    long SequenceNumber,
    long SenderLogicalTime,
    long RequestLogicalTime,
    int RequestingServerNumber
) : FifoMessage(Epoch, SequenceNumber);
