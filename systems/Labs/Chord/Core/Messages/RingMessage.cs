using Ordo.Primitives;
using Ordo.Systems.Labs.Chord.Core.Keys;

namespace Ordo.Systems.Labs.Chord.Core.Messages;

/// <summary>A message between two nodes. Its <see cref="Envelope"/> names the sender and the receiver.</summary>
internal abstract record RingMessage : PeerMessage;

/// <summary>A request. It gets one <see cref="RingResponse"/> with the same request ID.</summary>
internal abstract record RingRequest(ulong RequestId) : RingMessage;

/// <summary>The response to a <see cref="RingRequest"/>.</summary>
internal abstract record RingResponse(ulong RequestId) : RingMessage;

/// <summary>The response of a node that has not joined the ring or has left it.</summary>
internal sealed record NotOnRingResponse(ulong RequestId) : RingResponse(RequestId);

/// <summary>Checks whether a node is alive.</summary>
internal sealed record Ping(ulong RequestId) : RingRequest(RequestId);

/// <summary>The response to <see cref="Ping"/>.</summary>
internal sealed record Pong(ulong RequestId) : RingResponse(RequestId);

/// <summary>Requests one step of an iterative lookup.</summary>
internal sealed record LookupStepRequest(ulong RequestId, RingId TargetId) : RingRequest(RequestId);

/// <summary>What a node knows about the target of a lookup.</summary>
/// <param name="OwnsTarget">Whether the node owns the target.</param>
/// <param name="OwnerCandidates">
/// The responding node's successors at or after the target ID. The first live node in this list owns the target.
/// </param>
/// <param name="ClosestPrecedingNodes">
/// The nodes known to the responding node that precede the target ID, closest to the target first.
/// </param>
internal sealed record LookupStepResponse(
    ulong RequestId,
    bool OwnsTarget,
    NodeRef? Predecessor,
    IReadOnlyList<NodeRef> OwnerCandidates,
    IReadOnlyList<NodeRef> ClosestPrecedingNodes
) : RingResponse(RequestId);

/// <summary>Requests a node's predecessor and successor list.</summary>
internal sealed record NeighborsRequest(ulong RequestId) : RingRequest(RequestId);

/// <summary>The response to <see cref="NeighborsRequest"/>.</summary>
/// <param name="Predecessor">The predecessor, or null if it is unknown.</param>
/// <param name="RangeStart">The exclusive start of the node's range.</param>
/// <param name="ConfirmedStart">The exclusive start of its <see cref="ConfirmedKeyRange"/>.</param>
internal sealed record NeighborsResponse(
    ulong RequestId,
    NodeRef? Predecessor,
    RingId RangeStart,
    RingId ConfirmedStart,
    IReadOnlyList<NodeRef> Successors
) : RingResponse(RequestId);

/// <summary>Proposes the sender as the receiver's predecessor, and requests a lease.</summary>
/// <param name="ClaimedRangeStart">The exclusive start of the range that the sender claims.</param>
/// <param name="IsJoining">
/// Whether the sender is still joining and may lack keys of its range. A joining sender must claim exactly the range
/// that the receiver would give up. If the ranges differ, the receiver returns a <see cref="NeighborsResponse"/> with
/// the correct range, and the sender tries again.
/// </param>
internal sealed record NotifyRequest(ulong RequestId, RingId ClaimedRangeStart, bool IsJoining)
    : RingRequest(RequestId);

/// <summary>
/// The response to <see cref="NotifyRequest"/>. The requesting node is granted a lease if the response names that node
/// as the predecessor.
/// </summary>
/// <param name="Predecessor">The responder's predecessor, or null if the request should be repeated later.</param>
internal sealed record NotifyResponse(ulong RequestId, NodeRef? Predecessor) : RingResponse(RequestId);

/// <summary>Notifies a node that its successor has changed, so that the node stabilizes at once.</summary>
internal sealed record SuccessorChangedMessage : RingMessage;

/// <summary>
/// Announces that the sender is leaving the ring. The sender first sends this request to its successor, to offer its
/// key range. After the successor has accepted, the sender sends the request to its predecessor, so that the
/// predecessor updates its successor list.
/// </summary>
/// <remarks>
/// <see cref="LeaveResponse"/> accepts an offer, and <see cref="NotifyResponse"/> rejects it. A rejection names a
/// closer successor, or no node if the sender should try again later.
/// </remarks>
/// <param name="ConfirmedStart">The exclusive start of the part of the range that contains no other node.</param>
/// <param name="KnownHosts">Hosts that may still be running. Only their addresses are set.</param>
internal sealed record LeaveRequest(
    ulong RequestId,
    NodeRef? Predecessor,
    RingId RangeStart,
    RingId ConfirmedStart,
    IReadOnlyList<NodeRef> Successors,
    IReadOnlyList<NodeRef> KnownHosts
) : RingRequest(RequestId);

/// <summary>Accepts a <see cref="LeaveRequest"/> message.</summary>
internal sealed record LeaveResponse(ulong RequestId) : RingResponse(RequestId);

/// <summary>Asks the receiver to store entries, unless it has newer versions.</summary>
/// <param name="ReplicaRangeStart">The start of the sender's range, if the receiver is a replica of that range.</param>
/// <param name="IsHandover">Whether the sender is leaving. The receiver then stores entries of any range.</param>
internal sealed record StoreEntriesRequest(
    ulong RequestId,
    IReadOnlyList<StoreEntry> Entries,
    RingId? ReplicaRangeStart,
    bool IsHandover = false
) : RingRequest(RequestId);

/// <summary>The response to <see cref="StoreEntriesRequest"/>.</summary>
/// <param name="NewerEntries">The responder's newer versions of some of the entries.</param>
/// <param name="ResponderRangeStart">The exclusive start of the responder's range.</param>
/// <param name="IsResponderStoreFull">Whether some entries were rejected for lack of space.</param>
/// <param name="SenderMustKeepCopies">
/// Whether the sender must keep its copies, because the entries are not safely replicated yet.
/// </param>
internal sealed record StoreEntriesResponse(
    ulong RequestId,
    IReadOnlyList<StoreEntry> NewerEntries,
    RingId ResponderRangeStart,
    bool IsResponderStoreFull,
    bool SenderMustKeepCopies = false
) : RingResponse(RequestId);

/// <summary>Requests specific entries. Each entry is identified by its key and the key's ID.</summary>
internal sealed record FetchEntriesRequest(ulong RequestId, IReadOnlyList<EntryName> Names) : RingRequest(RequestId);

/// <summary>Requests a page of a range. A joining node uses this to copy its future keys.</summary>
/// <param name="After">The last entry of the previous page, or null for the first page.</param>
internal sealed record FetchRangeRequest(ulong RequestId, RingId From, RingId To, EntryName? After)
    : RingRequest(RequestId);

/// <summary>The requested entries, up to the size limit of a message.</summary>
/// <param name="HasMore">Whether further entries did not fit.</param>
internal sealed record FetchEntriesResponse(ulong RequestId, IReadOnlyList<StoreEntry> Entries, bool HasMore)
    : RingResponse(RequestId);

/// <summary>Asks the receiver to compare digests of a range, which is divided into equal parts.</summary>
/// <param name="From">The exclusive start of the range.</param>
/// <param name="To">The inclusive end of the range.</param>
/// <param name="Digests">The sender's digest of each part.</param>
/// <param name="MakesReceiverReplica">Whether the sender owns the range and the receiver is a replica of it.</param>
internal sealed record CompareDigestsRequest(
    ulong RequestId,
    RingId From,
    RingId To,
    IReadOnlyList<RangeDigest> Digests,
    bool MakesReceiverReplica
) : RingRequest(RequestId);

/// <summary>The response to <see cref="CompareDigestsRequest"/>.</summary>
internal sealed record CompareDigestsResponse(ulong RequestId, IReadOnlyList<SubrangeDifference> Differences)
    : RingResponse(RequestId);

/// <summary>A subrange in which two nodes store different entries, as shown by their digests.</summary>
/// <param name="EntrySummaries">
/// The responder's entries in the part, or null if the part is too large and must be subdivided.
/// </param>
internal sealed record SubrangeDifference(int SubrangeIndex, IReadOnlyList<EntrySummary>? EntrySummaries);

/// <summary>An entry without its value.</summary>
internal readonly record struct EntrySummary(EntryName Name, EntryVersion Version);
