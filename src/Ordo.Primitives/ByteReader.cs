using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Ordo.Primitives;

/// <summary>Reads what <see cref="ByteWriter"/> wrote, and never throws.</summary>
/// <remarks>
/// A failed read sets <see cref="HasFailed"/>, and all later reads return zero or an empty value. A decoder therefore
/// needs to check for failure only once, at the end.
/// </remarks>
public ref struct ByteReader(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    /// <summary>The whole input, including what has been read.</summary>
    public readonly ReadOnlySpan<byte> Input => _bytes;

    public int Position { get; private set; }
    public bool HasFailed { get; private set; }
    public readonly int RemainingBytes => _bytes.Length - Position;

    /// <summary>Whether all reads succeeded and no bytes remain.</summary>
    public readonly bool IsFullyConsumed => !HasFailed && RemainingBytes == 0;

    /// <summary>
    /// Marks the input as malformed. A decoder calls this when it reads a value that is out of range.
    /// </summary>
    public void MarkFailed() => HasFailed = true;

    /// <summary>Reads <paramref name="count"/> bytes. Fails and returns an empty span if too few remain.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> ReadBytes(int count)
    {
        if (HasFailed || count < 0 || RemainingBytes < count)
        {
            HasFailed = true;
            return default;
        }

        var span = _bytes.Slice(Position, count);
        Position += count;
        return span;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public byte ReadByte() => ReadBytes(1) is [var value] ? value : (byte)0;

    /// <summary>Reads a byte that must be 0 or 1.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool ReadBool()
    {
        var value = ReadByte();
        HasFailed |= value > 1;
        return value == 1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public uint ReadUInt32() => ReadBytes(4) is { Length: 4 } span ? BinaryPrimitives.ReadUInt32LittleEndian(span) : 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong ReadUInt64() => ReadBytes(8) is { Length: 8 } span ? BinaryPrimitives.ReadUInt64LittleEndian(span) : 0;

    /// <summary>Reads an unsigned LEB128 number. Fails if it exceeds 10 bytes or 64 bits.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong ReadVarUInt64()
    {
        if (!HasFailed && Position < _bytes.Length && _bytes[Position] < 0x80)
        {
            return _bytes[Position++]; // Most numbers fit in one byte.
        }

        return ReadMultibyteVarUInt64();
    }

    private ulong ReadMultibyteVarUInt64()
    {
        ulong value = 0;
        var position = Position;
        for (var shift = 0; shift < 64 && position < _bytes.Length && !HasFailed; shift += 7)
        {
            var next = _bytes[position++];
            if (shift == 63 && next > 1)
            {
                break;
            }

            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                Position = position;
                return value;
            }
        }

        HasFailed = true;
        return 0;
    }

    public long ReadVarInt64()
    {
        var raw = ReadVarUInt64();
        return (long)(raw >> 1) ^ -(long)(raw & 1);
    }

    /// <summary>Reads a variable-length number that must be at most <paramref name="max"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int ReadBoundedVarInt32(int max)
    {
        var value = ReadVarUInt64();
        if (value > (ulong)max)
        {
            HasFailed = true;
            return 0;
        }

        return (int)value;
    }

    /// <inheritdoc cref="ReadBoundedVarInt32"/>
    public long ReadBoundedVarInt64(long max)
    {
        var value = ReadVarUInt64();
        HasFailed |= value > (ulong)max;
        return HasFailed ? 0 : (long)value;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ReadOnlySpan<byte> ReadLengthPrefixedBytes() => ReadBytes(ReadBoundedVarInt32(RemainingBytes));

    public string ReadString() => Encoding.UTF8.GetString(ReadLengthPrefixedBytes());
}
