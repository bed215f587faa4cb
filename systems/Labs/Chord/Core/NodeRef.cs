namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>Identifies a node. The virtual nodes of one host share an address but have different IDs.</summary>
/// <param name="Address">The node's address as <c>host:port</c>.</param>
internal sealed record NodeRef(RingId Id, string Address)
{
    /// <summary>
    /// Creates a reference to a node whose address is known but whose ID is not. An example is the first node that a
    /// joining node contacts.
    /// </summary>
    public static NodeRef WithUnknownId(string address) => new(RingId.Zero, address);
}
