using System;
using System.Buffers.Binary;
using System.Text;

namespace Ordo.Primitives;

/// <summary>Reads what <see cref="ByteWriter"/> wrote, and never throws.</summary>
/// <remarks>
/// After a read that goes wrong <see cref="Failed"/> is set, and all later ones give zero: a codec checks once.
/// </remarks>
public ref struct ByteReader(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public int Position { get; private set; }
    public bool Failed { get; private set; }
    public readonly int Remaining => _bytes.Length - Position;

    /// <summary>Whether all reads went well and nothing is left over.</summary>
    public readonly bool IsComplete => !Failed && Remaining == 0;

    /// <summary>Marks the input as malformed, for a codec that finds a value out of its range.</summary>
    public void Fail() => Failed = true;

    /// <summary>Reads <paramref name="count"/> raw bytes; an empty span when they are not there.</summary>
    public ReadOnlySpan<byte> Raw(int count)
    {
        if (Failed || count < 0 || Remaining < count)
        {
            Failed = true;
            return default;
        }

        var span = _bytes.Slice(Position, count);
        Position += count;
        return span;
    }

    public byte Byte() => Raw(1) is [var value] ? value : (byte)0;

    /// <summary>Reads a byte that must be 0 or 1.</summary>
    public bool Bool()
    {
        var value = Byte();
        Failed |= value > 1;
        return value == 1;
    }

    public uint UInt32() => Raw(4) is { Length: 4 } span ? BinaryPrimitives.ReadUInt32LittleEndian(span) : 0;

    public ulong UInt64() => Raw(8) is { Length: 8 } span ? BinaryPrimitives.ReadUInt64LittleEndian(span) : 0;

    /// <summary>Reads what <see cref="ByteWriter.Var"/> wrote: at most 10 bytes, and no bit above the 64th.</summary>
    public ulong Var()
    {
        if (!Failed && Position < _bytes.Length && _bytes[Position] < 0x80)
        {
            return _bytes[Position++]; // Most numbers are as short as that.
        }

        ulong value = 0;
        var at = Position;
        for (var shift = 0; shift < 64 && at < _bytes.Length && !Failed; shift += 7)
        {
            var next = _bytes[at++];
            if (shift == 63 && next > 1)
            {
                break;
            }

            value |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                Position = at;
                return value;
            }
        }

        Failed = true;
        return 0;
    }

    public long Signed()
    {
        var raw = Var();
        return (long)(raw >> 1) ^ -(long)(raw & 1);
    }

    /// <summary>Reads a variable-length number that must be at most <paramref name="max"/>.</summary>
    public int Count(int max)
    {
        var value = Var();
        if (value > (ulong)max)
        {
            Failed = true;
            return 0;
        }

        return (int)value;
    }

    public ReadOnlySpan<byte> Blob() => Raw(Count(Remaining));

    public string Text() => Encoding.UTF8.GetString(Blob());
}
