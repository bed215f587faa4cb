namespace Ordo.Chord.Core;

/// <summary>Identifies a node. The virtual nodes of one host share an address but have different IDs.</summary>
/// <param name="Address">The node's address as <c>host:port</c>.</param>
internal sealed record NodeRef(RingId Id, string Address)
{
    /// <summary>Creates a reference to any node at an address, such as the seed of a join.</summary>
    public static NodeRef WithUnknownId(string address) => new(RingId.Zero, address);
}
