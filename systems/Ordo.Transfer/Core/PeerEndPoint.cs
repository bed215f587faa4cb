namespace Ordo.Transfer.Core;

/// <summary>An IPv6 address and a port. IPv4 addresses are mapped to IPv6 (RFC 4291, §2.5.5.2).</summary>
/// <remarks>This is a struct to avoid an allocation per datagram.</remarks>
/// <param name="Address">The 16 bytes of the address, most significant first.</param>
/// <param name="ScopeId">
/// The index of the network interface if the address is link-local. It is 0 for other addresses.
/// </param>
internal readonly record struct PeerEndPoint(UInt128 Address, ushort Port, uint ScopeId = 0);
