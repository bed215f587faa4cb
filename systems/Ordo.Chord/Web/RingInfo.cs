namespace Ordo.Chord.Web;

/// <summary>The ring as one node sees it.</summary>
/// <param name="Self">The id of the node that tells it.</param>
/// <param name="Bits">The ring has 2^bits places; 1 to 160.</param>
/// <param name="Mode">
/// <c>ring</c> where nodes find each other, <c>registry</c> where a registry hands out places and tables.
/// </param>
/// <param name="Replicas">On how many nodes a key lies, its owner included.</param>
/// <param name="Nodes">All nodes known to be in the ring, clockwise from place zero.</param>
/// <param name="Error">One sentence on why the picture may be incomplete, or null.</param>
internal sealed record RingInfo(
    string Self,
    int Bits,
    string Mode,
    int Replicas,
    IReadOnlyList<NodeSummary> Nodes,
    string? Error
);

/// <summary>One node of the ring.</summary>
/// <param name="Id">Its place, 40 hexadecimal digits in lower case.</param>
/// <param name="Label">Its place for people: the number, or the first eight digits of a long one.</param>
/// <param name="RingFraction">How far around the ring it stands: 0 at the top, rising clockwise, below 1.</param>
/// <param name="Address">Where it listens, <c>host:port</c>.</param>
/// <param name="KeyCount">How many keys it owns, or null where it does not tell.</param>
/// <param name="ReplicaCount">How many keys of other nodes it holds copies of, or null where it does not tell.</param>
/// <param name="State">
/// <see cref="LiveState"/>, or <see cref="UnresponsiveState"/> for a node that did not answer lately and is not removed yet.
/// </param>
internal sealed record NodeSummary(
    string Id,
    string Label,
    double RingFraction,
    string Address,
    long? KeyCount,
    long? ReplicaCount,
    string State
)
{
    /// <summary>The <see cref="State"/> of a node that answers.</summary>
    public const string LiveState = "live";

    /// <summary>The <see cref="State"/> of a node that did not answer lately.</summary>
    public const string UnresponsiveState = "unresponsive";
}

/// <summary>One node and what it knows of others.</summary>
/// <param name="Id">Its place, 40 hexadecimal digits in lower case.</param>
/// <param name="Address">Where it listens, <c>host:port</c>.</param>
/// <param name="Predecessor">The id of the node before it, or null while it knows none.</param>
/// <param name="Successors">The ids of the nodes after it, nearest first.</param>
/// <param name="KeyCount">How many keys it owns, or null where it does not tell.</param>
/// <param name="ReplicaCount">How many keys of other nodes it holds copies of, or null where it does not tell.</param>
/// <param name="RangeStartFraction">
/// It owns the places after this fraction up to its own; the whole ring where this is its own fraction.
/// </param>
/// <param name="Kind">
/// <see cref="OrdoKind"/>, or <see cref="LegacyKind"/> if it speaks only the teaching protocol; null if unresponsive.
/// </param>
internal sealed record NodeDetails(
    string Id,
    string Label,
    string Address,
    string? Predecessor,
    IReadOnlyList<string> Successors,
    IReadOnlyList<FingerGroupInfo> Fingers,
    long? KeyCount,
    long? ReplicaCount,
    double RangeStartFraction,
    string? Kind
)
{
    /// <summary>The <see cref="Kind"/> of a node of ours.</summary>
    public const string OrdoKind = "ordo";

    /// <summary>The <see cref="Kind"/> of a foreign node.</summary>
    public const string LegacyKind = "classic";
}

/// <summary>Fingers of consecutive numbers that lead to the same node.</summary>
/// <param name="FirstIndex">
/// The number of the first one; finger i begins 2^(i − 1) places after the node, and i counts from 1.
/// </param>
/// <param name="StartFraction">Where the first one begins, 0 to 1.</param>
/// <param name="Node">The id of the first node at that place or after it.</param>
internal sealed record FingerGroupInfo(int FirstIndex, int LastIndex, double StartFraction, string Node);

/// <summary>The way of one lookup.</summary>
/// <param name="RingFraction">The key's place, 0 to 1.</param>
/// <param name="Path">The ids of the nodes that were asked, in order: the one that began, …, the owner.</param>
/// <param name="Owner">The id of the node that the key belongs to; empty when the lookup failed.</param>
/// <param name="Found">Whether there is a text under the key.</param>
/// <param name="Text">The text, or the beginning of a long one; null when there is none.</param>
/// <param name="Error">One sentence on why the lookup failed, or null.</param>
internal sealed record LookupInfo(
    string Key,
    string KeyId,
    double RingFraction,
    IReadOnlyList<string> Path,
    string Owner,
    bool Found,
    string? Text,
    string? Error
);
