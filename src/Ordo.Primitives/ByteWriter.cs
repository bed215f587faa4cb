using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Ordo.Primitives;

/// <summary>A growable buffer for encoding commands, snapshots and frames.</summary>
/// <remarks>Fixed-size numbers are little-endian. Use <see cref="ByteReader"/> to decode the result.</remarks>
public sealed class ByteWriter(int capacity = 256)
{
    private byte[] _bytes = new byte[capacity];

    public int Length { get; private set; }

    // WrittenSpan and WrittenMemory are valid only until the next write.
    public ReadOnlySpan<byte> WrittenSpan => _bytes.AsSpan(0, Length);
    public ReadOnlyMemory<byte> WrittenMemory => _bytes.AsMemory(0, Length);

    /// <summary>Returns a writable view of written bytes, for filling in a length or checksum afterward.</summary>
    public Span<byte> GetWrittenSlice(int offset, int count) => _bytes.AsSpan(0, Length).Slice(offset, count);

    /// <summary>Resets the length to zero without releasing the buffer.</summary>
    public void Clear() => Length = 0;

    /// <summary>Appends <paramref name="count"/> bytes and returns them for the caller to fill.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> AppendSpan(int count)
    {
        if (_bytes.Length - Length < count)
        {
            Grow(count);
        }

        var span = _bytes.AsSpan(Length, count);
        Length += count;
        return span;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void WriteByte(byte value) => AppendSpan(1)[0] = value;

    public void WriteBool(bool value) => WriteByte(value ? (byte)1 : (byte)0);

    public void WriteUInt32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(AppendSpan(4), value);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void WriteUInt64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(AppendSpan(8), value);

    /// <summary>Writes an unsigned number in 1 to 10 bytes (LEB128): small numbers are short.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void WriteVarUInt64(ulong value)
    {
        if (value < 0x80)
        {
            WriteByte((byte)value);
            return;
        }

        WriteMultibyteVarUInt64(value);
    }

    private void WriteMultibyteVarUInt64(ulong value)
    {
        const int maxLength = 10;
        var bytes = AppendSpan(maxLength);
        var count = 0;
        for (; value >= 0x80; value >>= 7)
        {
            bytes[count++] = (byte)(value | 0x80);
        }

        bytes[count++] = (byte)value;
        Length -= maxLength - count;
    }

    /// <summary>Writes a signed number in 1 to 10 bytes (zigzag, then LEB128).</summary>
    public void WriteVarInt64(long value) => WriteVarUInt64((ulong)((value << 1) ^ (value >> 63)));

    /// <summary>Writes bytes without their length.</summary>
    public void WriteBytes(ReadOnlySpan<byte> bytes) => bytes.CopyTo(AppendSpan(bytes.Length));

    /// <summary>Writes a length and then the bytes.</summary>
    public void WriteLengthPrefixedBytes(ReadOnlySpan<byte> bytes)
    {
        WriteVarUInt64((ulong)bytes.Length);
        WriteBytes(bytes);
    }

    /// <summary>Writes a length and then the text in UTF-8.</summary>
    public void WriteString(string text)
    {
        var count = Encoding.UTF8.GetByteCount(text);
        WriteVarUInt64((ulong)count);
        Encoding.UTF8.GetBytes(text, AppendSpan(count));
    }

    public byte[] ToArray() => WrittenSpan.ToArray();

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Grow(int count) => Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, Length + count));
}
