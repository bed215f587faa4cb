namespace Ordo.Chord.Web;

/// <summary>What a node can tell of its ring to those who draw it, many at once.</summary>
/// <remarks>
/// Every method answers within the node's own time limits: what it could not learn stands in the picture's problem and
/// is no exception.
/// </remarks>
internal interface IRingInspector
{
    /// <summary>All nodes, as this one can find them by walking the ring.</summary>
    Task<RingInfo> GetRingAsync(CancellationToken ct);

    /// <summary>One node with its table, or null when the ring has no node of that id.</summary>
    /// <param name="id">40 hexadecimal digits, in lower case.</param>
    Task<NodeDetails?> GetNodeAsync(string id, CancellationToken ct);

    /// <summary>The way of a lookup that starts at this node.</summary>
    /// <param name="key">Any text, the empty one included; at most <see cref="WebEndpoints.MaxKeyBytes"/> in UTF-8.</param>
    Task<LookupInfo> LookupAsync(string key, CancellationToken ct);
}
