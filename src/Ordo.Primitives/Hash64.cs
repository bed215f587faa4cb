using System;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;

namespace Ordo.Primitives;

/// <summary>A fast, platform-independent 64-bit hash for detecting corruption and diverged state.</summary>
/// <remarks>The hash is not cryptographic and does not protect against tampering.</remarks>
public static class Hash64
{
    private const ulong MixConstant1 = 0xA0761D6478BD642F;
    private const ulong MixConstant2 = 0xE7037ED1A0B428DB;

    /// <summary>Hashes bytes. To chain hashes, pass the previous result as <paramref name="seed"/>.</summary>
    public static ulong Compute(ReadOnlySpan<byte> bytes, ulong seed = 0)
    {
        var hash = seed ^ MixConstant1;
        var remaining = bytes;
        while (remaining.Length >= 8)
        {
            hash = MultiplyAndFold(hash ^ BinaryPrimitives.ReadUInt64LittleEndian(remaining), MixConstant2);
            remaining = remaining[8..];
        }

        hash = MultiplyAndFold(hash ^ ReadTrailingBytes(bytes, remaining.Length), MixConstant1);
        return MultiplyAndFold(hash ^ (ulong)bytes.Length, MixConstant2);
    }

    /// <summary>Reads the last 0 to 7 bytes as a little-endian number.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong ReadTrailingBytes(ReadOnlySpan<byte> bytes, int count)
    {
        if (count > 0 && bytes.Length >= 8)
        {
            return BinaryPrimitives.ReadUInt64LittleEndian(bytes[^8..]) >> (8 * (8 - count));
        }

        ulong tail = 0;
        for (var i = 0; i < count; i++)
        {
            tail |= (ulong)bytes[i] << (8 * i);
        }

        return tail;
    }

    /// <summary>Multiplies two numbers, and XORs the high and low halves of the 128-bit product.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong MultiplyAndFold(ulong a, ulong b)
    {
        if (Bmi2.X64.IsSupported)
        {
            // Avoid Math.BigMul on x64. It returns the low half through memory, which is slower than a register.
            return Bmi2.X64.MultiplyNoFlags(a, b) ^ (a * b);
        }

        if (X86Base.X64.IsSupported)
        {
            // The native build cannot assume BMI2, and Math.BigMul would then be a call for every eight bytes.
            var (aHigh, aLow, bHigh, bLow) = (a >> 32, (ulong)(uint)a, b >> 32, (ulong)(uint)b);
            var middle = (aHigh * bLow) + ((aLow * bLow) >> 32);
            var carry = ((aLow * bHigh) + (uint)middle) >> 32;
            return ((aHigh * bHigh) + (middle >> 32) + carry) ^ (a * b);
        }

        var high = Math.BigMul(a, b, out var low);
        return high ^ low;
    }
}
