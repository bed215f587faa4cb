using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Ordo.Transfer.Core;

namespace Ordo.Transfer.Udp;

/// <summary>The address of a datagram, between the form of the machines and that of sockets.</summary>
internal static class PeerEndPointConversions
{
    /// <summary>How an address of IPv4 begins as one of IPv6 (RFC 4291, §2.5.5.2).</summary>
    private const ulong IPv4MappedPrefix = 0xFFFF_0000_0000;

    /// <summary>An address of IPv4 as one of IPv6.</summary>
    /// <param name="address">Its four bytes as a number, the first one highest.</param>
    public static PeerEndPoint FromIPv4(uint address, ushort port) => new(IPv4MappedPrefix | address, port);

    public static PeerEndPoint ToPeerEndPoint(this IPEndPoint endPoint)
    {
        Span<byte> bytes = stackalloc byte[16];
        endPoint.Address.MapToIPv6().TryWriteBytes(bytes, out _);
        var scope = endPoint.AddressFamily == AddressFamily.InterNetworkV6 ? (uint)endPoint.Address.ScopeId : 0;
        return new PeerEndPoint(BinaryPrimitives.ReadUInt128BigEndian(bytes), (ushort)endPoint.Port, scope);
    }

    /// <summary>The end point of a peer, for a socket of one family.</summary>
    public static IPEndPoint ToIPEndPoint(this PeerEndPoint peer, AddressFamily family)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, peer.Address);
        var address =
            family == AddressFamily.InterNetwork ? new IPAddress(bytes[12..]) : new IPAddress(bytes, peer.ScopeId);
        return new IPEndPoint(address, peer.Port);
    }

    /// <summary>The address for people: IPv4 in its own form, without the port.</summary>
    public static string FormatAddress(this PeerEndPoint peer)
    {
        var address = peer.ToIPEndPoint(AddressFamily.InterNetworkV6).Address;
        return (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
    }
}
