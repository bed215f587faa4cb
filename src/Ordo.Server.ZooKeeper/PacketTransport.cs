using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;

namespace Ordo.Server.ZooKeeper;

/// <summary>The start of a request, from which a connection decides whether to read the rest.</summary>
/// <param name="Xid">The number that the client gave the request.</param>
internal readonly record struct RequestHeader(int Xid, OpCode Type, int BodyBytes);

/// <summary>Receives and sends the packets of a connection. Each packet begins with its 32-bit length.</summary>
/// <remarks>One read and one write may be in progress at the same time.</remarks>
internal sealed class PacketTransport(IDuplexPipe pipe, CancellationToken closed)
{
    /// <summary>Output is flushed in pieces of this size, so that a large reply is not buffered twice.</summary>
    private const int FlushBytes = 16 * 1024;

    /// <summary>The size of the xid and the type with which a request begins.</summary>
    private const int RequestHeaderBytes = 8;

    /// <summary>The size of the xid, the zxid and the error code with which a reply begins.</summary>
    private const int ReplyHeaderBytes = 16;

    /// <summary>Reading from the pipe is expensive, so small pipelined requests are fetched together.</summary>
    private const int ReadAheadBytes = 2048;

    private readonly Stream _input = pipe.Input.AsStream(leaveOpen: true);
    private readonly byte[] _readAhead = new byte[ReadAheadBytes];

    /// <summary>Input that has not been consumed. It is usually a part of <see cref="_readAhead"/>.</summary>
    private Memory<byte> _unread;
    private int _unflushedBytes;

    /// <summary>Reads the length of the first packet. The caller must check it.</summary>
    public async ValueTask<int> ReadLengthAsync() => BinaryPrimitives.ReadInt32BigEndian(await ReadAsync(sizeof(int)));

    /// <summary>Reads the start of the next request. It needs no turn, because the header decides the flow.</summary>
    public async ValueTask<RequestHeader> ReadHeaderAsync(int maxPacketBytes)
    {
        if (_unread.Length < sizeof(int))
        {
            await ReadAheadAsync(sizeof(int)).ConfigureAwait(false);
        }

        var length = TakeInt32();
        if (length < RequestHeaderBytes || length > maxPacketBytes)
        {
            throw new DisconnectException($"The packet has {length} bytes, but the limit is {maxPacketBytes}.");
        }

        if (_unread.Length < RequestHeaderBytes)
        {
            await ReadAheadAsync(RequestHeaderBytes).ConfigureAwait(false);
        }

        return new RequestHeader(Xid: TakeInt32(), (OpCode)TakeInt32(), length - RequestHeaderBytes);
    }

    /// <exception cref="EndOfStreamException">The client has closed the connection.</exception>
    public async ValueTask<byte[]> ReadAsync(int length)
    {
        // Consume the bytes as they arrive, because a packet can be larger than the connection's read buffer.
        var bytes = new byte[length];
        var start = TakeUpTo(length);
        start.CopyTo(bytes);
        if (start.Length < length)
        {
            await _input.ReadExactlyAsync(bytes.AsMemory(start.Length), closed).ConfigureAwait(false);
        }

        return bytes;
    }

    /// <summary>Puts a request back in front of the input, so that it is the next one to be read.</summary>
    public void PushBack(RequestHeader header, byte[] body)
    {
        var start = new JuteWriter();
        start.WriteInt32(RequestHeaderBytes + body.Length);
        start.WriteInt32(header.Xid);
        start.WriteInt32((int)header.Type);
        _unread = (byte[])[.. start.Written.Span, .. body, .. _unread.Span];
    }

    /// <summary>Discards input as it arrives.</summary>
    public async Task SkipAsync(int length)
    {
        var buffer = new byte[JuteWriter.MaxIdleBytes];
        for (var remaining = length - TakeUpTo(length).Length; remaining > 0; remaining -= buffer.Length)
        {
            await _input.ReadExactlyAsync(buffer.AsMemory(0, Math.Min(remaining, buffer.Length)), closed);
        }
    }

    /// <summary>Sends the reply to a connect request, which is the only packet without a reply header.</summary>
    public async Task SendConnectReplyAsync(ReadOnlyMemory<byte> body)
    {
        WriteStart(header: [], body.Length);
        await WriteAsync(body);
        await FlushAsync();
    }

    /// <summary>Writes a reply or an event. Its end may stay buffered.</summary>
    public ValueTask WriteReplyAsync(int xid, long zxid, ZooKeeperError error, ReadOnlyMemory<byte> body)
    {
        Span<byte> header = stackalloc byte[ReplyHeaderBytes];
        BinaryPrimitives.WriteInt32BigEndian(header, xid);
        BinaryPrimitives.WriteInt64BigEndian(header[sizeof(int)..], zxid);
        BinaryPrimitives.WriteInt32BigEndian(header[^sizeof(int)..], (int)error);
        WriteStart(header, body.Length);
        return WriteAsync(body);
    }

    /// <summary>Writes bytes as they are. Their end may stay buffered. A long output takes several turns.</summary>
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        do
        {
            var count = Math.Min(bytes.Length, FlushBytes);
            pipe.Output.Write(bytes.Span[..count]);
            bytes = bytes[count..];
            _unflushedBytes += count;
            if (_unflushedBytes >= FlushBytes)
            {
                await FlushAsync();
                await Task.Yield();
            }
        } while (!bytes.IsEmpty);
    }

    /// <summary>Sends the buffered packets. It waits while the client is not reading.</summary>
    public async ValueTask FlushAsync()
    {
        if (_unflushedBytes > 0)
        {
            _unflushedBytes = 0;
            await pipe.Output.FlushAsync(closed).ConfigureAwait(false);
        }
    }

    /// <summary>Waits until at least this many bytes are unread.</summary>
    private async ValueTask ReadAheadAsync(int minBytes)
    {
        _unread.CopyTo(_readAhead);
        var count = await _input
            .ReadAtLeastAsync(_readAhead.AsMemory(_unread.Length), minBytes - _unread.Length, cancellationToken: closed)
            .ConfigureAwait(false);
        _unread = _readAhead.AsMemory(0, _unread.Length + count);
    }

    private int TakeInt32() => BinaryPrimitives.ReadInt32BigEndian(TakeUpTo(sizeof(int)).Span);

    private Memory<byte> TakeUpTo(int maxBytes)
    {
        var taken = _unread[..Math.Min(maxBytes, _unread.Length)];
        _unread = _unread[taken.Length..];
        return taken;
    }

    private void WriteStart(ReadOnlySpan<byte> header, int bodyLength)
    {
        var start = pipe.Output.GetSpan(sizeof(int) + header.Length);
        BinaryPrimitives.WriteInt32BigEndian(start, header.Length + bodyLength);
        header.CopyTo(start[sizeof(int)..]);
        pipe.Output.Advance(sizeof(int) + header.Length);
        _unflushedBytes += sizeof(int) + header.Length;
    }
}
