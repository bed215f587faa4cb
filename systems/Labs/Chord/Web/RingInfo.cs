namespace Ordo.Systems.Labs.Chord.Web;

/// <summary>The ring as one node sees it.</summary>
/// <param name="Self">The ID of the node that was queried first.</param>
/// <param name="Bits">The ID length, from 1 to 160 bits.</param>
/// <param name="Mode"><c>registry</c> if a registry assigns the IDs, or <c>ring</c> otherwise.</param>
/// <param name="Replicas">How many nodes store each key, including its owner.</param>
/// <param name="Nodes">All known nodes, clockwise from ID zero.</param>
/// <param name="Error">Why the result may be incomplete, or null.</param>
internal sealed record RingInfo(
    string Self,
    int Bits,
    string Mode,
    int Replicas,
    IReadOnlyList<NodeSummary> Nodes,
    string? Error
);

/// <summary>One node of the ring.</summary>
/// <param name="Id">The ID as 40 lowercase hexadecimal digits.</param>
/// <param name="Label">The short form of the ID for display.</param>
/// <param name="RingFraction">The clockwise position on the ring, from 0 at the top to 1.</param>
/// <param name="Address">The address as <c>host:port</c>.</param>
/// <param name="KeyCount">How many keys the node owns, or null if unknown.</param>
/// <param name="ReplicaCount">How many keys it stores for other nodes, or null if unknown.</param>
/// <param name="State">Either <see cref="LiveState"/> or <see cref="UnresponsiveState"/>.</param>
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

    /// <summary>The <see cref="State"/> of a node that did not respond but is still listed by its peers.</summary>
    public const string UnresponsiveState = "unresponsive";
}

/// <summary>A node and its routing table.</summary>
/// <param name="Id">The ID as 40 lowercase hexadecimal digits.</param>
/// <param name="Address">The address as <c>host:port</c>.</param>
/// <param name="Predecessor">The predecessor's ID, or null if unknown.</param>
/// <param name="Successors">The IDs of the successors, nearest first.</param>
/// <param name="KeyCount">How many keys the node owns, or null if unknown.</param>
/// <param name="ReplicaCount">How many keys it stores for other nodes, or null if unknown.</param>
/// <param name="RangeStartFraction">
/// The exclusive start of the node's range, from 0 to 1. If it equals the node's position, the node owns the whole
/// ring.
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
    double RangeStartFraction
);

/// <summary>
/// Consecutive entries of a node's routing table that point to the same node. Chord calls each entry a finger.
/// </summary>
/// <param name="FirstIndex">The one-based index of the first finger. Finger i starts at distance 2^(i − 1).</param>
/// <param name="StartFraction">The start of the first finger as a fraction of the ring.</param>
/// <param name="Node">The ID of the node that the fingers point to.</param>
internal sealed record FingerGroupInfo(int FirstIndex, int LastIndex, double StartFraction, string Node);

/// <summary>The path and result of a lookup.</summary>
/// <param name="RingFraction">The key's position on the ring, from 0 to 1.</param>
/// <param name="Path">The IDs of the visited nodes, from the node that started the lookup to the key's owner.</param>
/// <param name="Owner">The owner's ID, or an empty string if the lookup failed.</param>
/// <param name="Found">Whether the key exists.</param>
/// <param name="Text">The value, truncated if it is long, or null if it is not available.</param>
/// <param name="Error">Why the lookup failed, or null.</param>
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
