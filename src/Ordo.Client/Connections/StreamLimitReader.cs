using System.Buffers.Binary;

namespace Ordo.Client.Connections;

/// <summary>Passes an HTTP/2 connection through, and reports how many concurrent streams the server allows.</summary>
/// <remarks>
/// <see cref="SocketsHttpHandler"/> obeys that limit, but does not reveal it. The server's first frame is always its
/// SETTINGS (RFC 9113, section 3.4), so the limit is known before any response arrives.
/// </remarks>
/// <param name="onLimit">Is not called if the server sets no limit.</param>
internal sealed class StreamLimitReader(Stream inner, Action<int> onLimit) : Stream
{
    private const int FrameHeaderBytes = 9;
    private const int SettingBytes = 6;
    private const ushort MaxConcurrentStreamsSetting = 3;

    /// <summary>This is enough for 32 settings. Servers send about five.</summary>
    private const int MaxFrameBytes = FrameHeaderBytes + (32 * SettingBytes);

    /// <summary>The bytes that have arrived, or null once the first frame is complete.</summary>
    private byte[]? _received = [];

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _received is null ? inner.ReadAsync(buffer, cancellationToken) : ReadSettingsAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        inner.WriteAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);

    public override void Flush() => inner.Flush();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            inner.Dispose();
        }

        base.Dispose(disposing);
    }

    private async ValueTask<int> ReadSettingsAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var count = await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        byte[] received = [.. _received!, .. buffer.Span[..count]];
        _received = TryParseSettings(received) ? null : received;
        return count;
    }

    /// <summary>Returns false if the frame is incomplete.</summary>
    private bool TryParseSettings(ReadOnlySpan<byte> received)
    {
        if (received.Length < FrameHeaderBytes)
        {
            return false;
        }

        var payloadBytes = (int)(BinaryPrimitives.ReadUInt32BigEndian(received) >> 8);
        var frameBytes = Math.Min(FrameHeaderBytes + payloadBytes, MaxFrameBytes);
        if (received.Length < frameBytes)
        {
            return false;
        }

        for (var offset = FrameHeaderBytes; offset + SettingBytes <= frameBytes; offset += SettingBytes)
        {
            if (BinaryPrimitives.ReadUInt16BigEndian(received[offset..]) == MaxConcurrentStreamsSetting)
            {
                onLimit(int.CreateSaturating(BinaryPrimitives.ReadUInt32BigEndian(received[(offset + 2)..])));
            }
        }

        return true;
    }
}
