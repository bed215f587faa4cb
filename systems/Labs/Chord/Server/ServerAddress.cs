using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Systems.Shared.Core;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Chord.Server;

/// <summary>Packs an IPv4 address and a port into the number by which the state machines know a server.</summary>
internal static class ServerAddress
{
    private const int PortBits = 16;

    /// <exception cref="CommandException">The host has no IPv4 address.</exception>
    public static Address Resolve(HostAndPort server)
    {
        var ip = KestrelHost.ResolveEndPoint(server).Address;
        if (ip.AddressFamily != AddressFamily.InterNetwork)
        {
            throw CommandException.Usage($"Cannot use {server}. Use an IPv4 address, such as 127.0.0.1.");
        }

        long host = BinaryPrimitives.ReadUInt32BigEndian(ip.GetAddressBytes());
        return new Address((host << PortBits) + server.Port, IsClient: false);
    }

    public static HostAndPort ToHostAndPort(this Address address)
    {
        Span<byte> host = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(host, (uint)(address.Number >> PortBits));
        return new HostAndPort($"{new IPAddress(host)}", (int)(address.Number & ushort.MaxValue));
    }
}
