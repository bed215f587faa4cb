using Ordo.Chord.Core.Keys;
using Ordo.Primitives;

namespace Ordo.Chord.Core.Messages;

/// <summary>A message between two nodes. Its <see cref="Envelope"/> names the sender and the receiver.</summary>
internal abstract record RingMessage : PeerMessage;

/// <summary>A request. It gets one <see cref="Reply"/> with the same number.</summary>
internal abstract record Question(ulong Number) : RingMessage;

/// <summary>The response to a <see cref="Question"/>.</summary>
internal abstract record Reply(ulong Number) : RingMessage;

/// <summary>The response of a node that has not joined the ring or has left it.</summary>
internal sealed record NotOnRing(ulong Number) : Reply(Number);

/// <summary>Checks whether a node is alive.</summary>
internal sealed record Ping(ulong Number) : Question(Number);

/// <summary>The response to <see cref="Ping"/>.</summary>
internal sealed record Pong(ulong Number) : Reply(Number);

/// <summary>Requests one step of an iterative lookup.</summary>
internal sealed record AskStep(ulong Number, RingId Target) : Question(Number);

/// <summary>What a node knows about the target of a lookup.</summary>
/// <param name="Owns">Whether the node owns the target.</param>
/// <param name="Owners">Its successors at or after the target. The first one that is alive is the owner.</param>
/// <param name="Closer">Its closest preceding fingers, best first.</param>
internal sealed record Step(
    ulong Number,
    bool Owns,
    NodeRef? Predecessor,
    IReadOnlyList<NodeRef> Owners,
    IReadOnlyList<NodeRef> Closer
) : Reply(Number);

/// <summary>Requests a node's predecessor and successor list.</summary>
internal sealed record AskNeighbours(ulong Number) : Question(Number);

/// <summary>The response to <see cref="AskNeighbours"/>.</summary>
/// <param name="Predecessor">The predecessor, or null if it is unknown.</param>
/// <param name="RangeStart">The exclusive start of the node's range.</param>
/// <param name="ConfirmedStart">The exclusive start of its <see cref="ConfirmedRange"/>.</param>
internal sealed record Neighbours(
    ulong Number,
    NodeRef? Predecessor,
    RingId RangeStart,
    RingId ConfirmedStart,
    IReadOnlyList<NodeRef> Successors
) : Reply(Number);

/// <summary>Proposes the sender as the receiver's predecessor, and requests a lease.</summary>
/// <param name="RangeStart">The exclusive start of the range that the sender claims.</param>
/// <param name="IsJoining">
/// Whether the sender may still lack keys of its range. If its claim differs from what the receiver would give up, the
/// response is <see cref="Neighbours"/>, and the sender tries again with the range reported there.
/// </param>
internal sealed record Notify(ulong Number, RingId RangeStart, bool IsJoining) : Question(Number);

/// <summary>The response to <see cref="Notify"/>. It grants a lease if it names the node that asked.</summary>
/// <param name="Predecessor">The responder's predecessor, or null if the request should be repeated later.</param>
internal sealed record Notified(ulong Number, NodeRef? Predecessor) : Reply(Number);

/// <summary>Tells a node that its successor has changed, so that it stabilizes at once.</summary>
internal sealed record LookBehind : RingMessage;

/// <summary>
/// Announces that the sender leaves. Sent to its first successor, this offers the sender's range. Sent to its
/// predecessor, it reports that the offer was accepted.
/// </summary>
/// <remarks>
/// <see cref="Farewell"/> accepts. <see cref="Notified"/> rejects an offer: it names a closer successor, or no node if
/// the sender should try again later.
/// </remarks>
/// <param name="ConfirmedStart">The exclusive start of the part of the range that contains no other node.</param>
/// <param name="Contacts">Hosts that may still be running. Only their addresses are set.</param>
internal sealed record Leaving(
    ulong Number,
    NodeRef? Predecessor,
    RingId RangeStart,
    RingId ConfirmedStart,
    IReadOnlyList<NodeRef> Successors,
    IReadOnlyList<NodeRef> Contacts
) : Question(Number);

/// <summary>Accepts a <see cref="Leaving"/> message.</summary>
internal sealed record Farewell(ulong Number) : Reply(Number);

/// <summary>Asks the receiver to store entries, unless it has newer versions.</summary>
/// <param name="ChargeFrom">The start of the sender's range, if the receiver is a replica of that range.</param>
/// <param name="IsHandover">Whether the sender is leaving. The receiver then stores entries of any range.</param>
internal sealed record Hold(ulong Number, IReadOnlyList<Entry> Entries, RingId? ChargeFrom, bool IsHandover = false)
    : Question(Number);

/// <summary>The response to <see cref="Hold"/>.</summary>
/// <param name="Newer">The responder's newer versions of some of the entries.</param>
/// <param name="RangeStart">The exclusive start of the responder's range.</param>
/// <param name="IsFull">Whether some entries were rejected for lack of space.</param>
/// <param name="MustKeep">Whether the sender must keep its strays, because they are not safely replicated yet.</param>
internal sealed record Held(
    ulong Number,
    IReadOnlyList<Entry> Newer,
    RingId RangeStart,
    bool IsFull,
    bool MustKeep = false
) : Reply(Number);

/// <summary>Requests entries by name.</summary>
internal sealed record Fetch(ulong Number, IReadOnlyList<EntryName> Names) : Question(Number);

/// <summary>Requests a page of a range. A joining node uses this to copy its future keys.</summary>
/// <param name="After">The last entry of the previous page, or null for the first page.</param>
internal sealed record FetchRange(ulong Number, RingId From, RingId To, EntryName? After) : Question(Number);

/// <summary>The requested entries, up to the size limit of a message.</summary>
/// <param name="HasMore">Whether further entries did not fit.</param>
internal sealed record Fetched(ulong Number, IReadOnlyList<Entry> Entries, bool HasMore) : Reply(Number);

/// <summary>Asks the receiver to compare digests of a range, which is divided into equal parts.</summary>
/// <param name="From">The exclusive start of the range.</param>
/// <param name="To">The inclusive end of the range.</param>
/// <param name="Parts">The sender's digest of each part.</param>
/// <param name="IsCharge">Whether the sender owns the range and the receiver is a replica of it.</param>
internal sealed record Compare(ulong Number, RingId From, RingId To, IReadOnlyList<Digest> Parts, bool IsCharge)
    : Question(Number);

/// <summary>The response to <see cref="Compare"/>.</summary>
internal sealed record Compared(ulong Number, IReadOnlyList<Difference> Differences) : Reply(Number);

/// <summary>A part whose digests differ.</summary>
/// <param name="Holds">The responder's entries in it, or null if the part is too large and must be subdivided.</param>
internal sealed record Difference(int Part, IReadOnlyList<Summary>? Holds);

/// <summary>An entry without its value.</summary>
internal readonly record struct Summary(EntryName Name, EntryVersion Version);
