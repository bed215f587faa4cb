using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Ordo.Transfer.Core;

namespace Ordo.Transfer.Udp;

/// <summary>Converts between <see cref="PeerEndPoint"/> and socket addresses.</summary>
internal static class PeerEndPointConversions
{
    /// <summary>The prefix of an IPv4-mapped IPv6 address (RFC 4291, §2.5.5.2).</summary>
    private const ulong IPv4MappedPrefix = 0xFFFF_0000_0000;

    /// <summary>Creates an endpoint from an IPv4 address whose first octet is the most significant byte.</summary>
    public static PeerEndPoint FromIPv4(uint address, ushort port) => new(IPv4MappedPrefix | address, port);

    public static PeerEndPoint ToPeerEndPoint(this IPEndPoint endPoint)
    {
        Span<byte> bytes = stackalloc byte[16];
        endPoint.Address.MapToIPv6().TryWriteBytes(bytes, out _);
        var scope = endPoint.AddressFamily == AddressFamily.InterNetworkV6 ? (uint)endPoint.Address.ScopeId : 0;
        return new PeerEndPoint(BinaryPrimitives.ReadUInt128BigEndian(bytes), (ushort)endPoint.Port, scope);
    }

    public static IPEndPoint ToIPEndPoint(this PeerEndPoint peer, AddressFamily family)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, peer.Address);
        var address =
            family == AddressFamily.InterNetwork ? new IPAddress(bytes[12..]) : new IPAddress(bytes, peer.ScopeId);
        return new IPEndPoint(address, peer.Port);
    }

    /// <summary>Formats the address without the port, using dotted notation for IPv4.</summary>
    public static string FormatAddress(this PeerEndPoint peer)
    {
        var address = peer.ToIPEndPoint(AddressFamily.InterNetworkV6).Address;
        return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
    }
}
