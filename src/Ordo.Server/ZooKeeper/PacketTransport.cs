using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace Ordo.Server.ZooKeeper;

/// <summary>Receives and sends the packets of a connection. Each packet begins with its 32-bit length.</summary>
/// <remarks>One read and one write may be in progress at the same time.</remarks>
internal sealed class PacketTransport(IDuplexPipe pipe, CancellationToken closed)
{
    /// <summary>The size of the xid, the zxid and the error code with which a reply begins.</summary>
    private const int ReplyHeaderBytes = 16;

    private readonly Stream _input = pipe.Input.AsStream(leaveOpen: true);

    /// <summary>The bytes that have been written since the last flush.</summary>
    public int UnflushedBytes { get; private set; }

    /// <summary>Reads the length of the next packet. The caller must check it.</summary>
    public async ValueTask<int> ReadLengthAsync() => BinaryPrimitives.ReadInt32BigEndian(await ReadAsync(sizeof(int)));

    /// <exception cref="EndOfStreamException">The client has closed the connection.</exception>
    public async ValueTask<byte[]> ReadAsync(int length)
    {
        // Consume the bytes as they arrive, because a packet can be larger than the connection's read buffer.
        var bytes = new byte[length];
        await _input.ReadExactlyAsync(bytes, closed);
        return bytes;
    }

    /// <summary>Buffers the reply to a connect request, which is the only packet without a reply header.</summary>
    public void WriteConnectReply(ReadOnlySpan<byte> body) => WritePacket(header: [], body);

    /// <summary>Buffers a reply or an event.</summary>
    /// <param name="xid">The number that the client gave its request.</param>
    public void WriteReply(int xid, long zxid, ZooKeeperError error, ReadOnlySpan<byte> body)
    {
        Span<byte> header = stackalloc byte[ReplyHeaderBytes];
        BinaryPrimitives.WriteInt32BigEndian(header, xid);
        BinaryPrimitives.WriteInt64BigEndian(header[sizeof(int)..], zxid);
        BinaryPrimitives.WriteInt32BigEndian(header[^sizeof(int)..], (int)error);
        WritePacket(header, body);
    }

    /// <summary>Sends the buffered packets. It waits while the client is not reading.</summary>
    public async ValueTask FlushAsync()
    {
        if (UnflushedBytes > 0)
        {
            UnflushedBytes = 0;
            await pipe.Output.FlushAsync(closed);
        }
    }

    private void WritePacket(ReadOnlySpan<byte> header, ReadOnlySpan<byte> body)
    {
        var start = pipe.Output.GetSpan(sizeof(int) + header.Length);
        BinaryPrimitives.WriteInt32BigEndian(start, header.Length + body.Length);
        header.CopyTo(start[sizeof(int)..]);
        pipe.Output.Advance(sizeof(int) + header.Length);
        pipe.Output.Write(body);
        UnflushedBytes += sizeof(int) + header.Length + body.Length;
    }
}
