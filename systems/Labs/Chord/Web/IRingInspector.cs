namespace Ordo.Systems.Labs.Chord.Web;

/// <summary>Supplies the data for the ring's web page. Implementations must support concurrent calls.</summary>
/// <remarks>
/// Every method applies its own timeouts, and reports unreachable nodes in its result instead of throwing.
/// </remarks>
internal interface IRingInspector
{
    /// <summary>Returns all nodes that can be discovered from this node.</summary>
    Task<RingInfo> GetRingAsync(CancellationToken ct);

    /// <summary>Returns a node with its routing table, or null if no node has the ID.</summary>
    /// <param name="id">40 hexadecimal digits, in lower case.</param>
    Task<NodeDetails?> GetNodeAsync(string id, CancellationToken ct);

    /// <summary>Starts a lookup of a key at this node, and returns the nodes that the lookup visited.</summary>
    /// <param name="key">Any string of at most <see cref="WebEndpoints.MaxKeyBytes"/> UTF-8 bytes.</param>
    Task<LookupInfo> LookupAsync(string key, CancellationToken ct);
}
