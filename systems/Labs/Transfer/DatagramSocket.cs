using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Transfer.Core;

namespace Ordo.Systems.Labs.Transfer;

/// <summary>A UDP socket that treats an unreachable peer like a lost datagram.</summary>
internal sealed class DatagramSocket : IDisposable
{
    /// <summary>Enough for a full window. The operating system may grant less.</summary>
    private const int ReceiveBufferBytes = 1024 * 1024;

    private readonly UdpClient _udp;

    /// <exception cref="CommandException">The address is in use, or does not belong to this machine.</exception>
    public DatagramSocket(IPEndPoint address)
    {
        try
        {
            _udp = new UdpClient(address);
            _udp.Client.ReceiveBufferSize = ReceiveBufferBytes;
        }
        catch (SocketException failure)
        {
            throw new CommandException(
                $"Cannot listen on {address}: {failure.Message}. Choose another address or port."
            );
        }
    }

    public IPEndPoint Address => (IPEndPoint)_udp.Client.LocalEndPoint!;

    public void Send(IPEndPoint peer, Message message)
    {
        try
        {
            _udp.Send(MessageCodec.Encode(message), peer);
        }
        catch (SocketException)
        {
            // The network is down, or the peer's address was forged. The protocol's timeouts handle both cases.
        }
    }

    public async Task<UdpReceiveResult> ReceiveAsync(CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                return await _udp.ReceiveAsync(cancellation);
            }
            catch (SocketException failure) when (failure.SocketErrorCode == SocketError.ConnectionReset)
            {
                // Windows reports here that an earlier datagram was sent to a closed port.
            }
        }
    }

    public void Dispose() => _udp.Dispose();
}
