namespace Ordo.Transfer.Core;

/// <summary>
/// Where a datagram came from or goes to: a port and an address of IPv6, IPv4 mapped into it (RFC 4291, §2.5.5.2).
/// </summary>
/// <remarks>It is a value, so that none is allocated for each datagram.</remarks>
/// <param name="Address">The 16 bytes of the address, most significant first.</param>
/// <param name="ScopeId">The interface of a link-local address, otherwise 0.</param>
internal readonly record struct PeerEndPoint(UInt128 Address, ushort Port, uint ScopeId = 0);
