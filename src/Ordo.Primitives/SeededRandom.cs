using System;
using System.Numerics;

namespace Ordo.Primitives;

/// <summary>
/// The only source of randomness for state machines. A seed produces the same numbers on every platform and version.
/// </summary>
/// <remarks>The algorithm is xoshiro256** (Blackman and Vigna, 2018), seeded with SplitMix64.</remarks>
public sealed class SeededRandom
{
    private ulong _state0;
    private ulong _state1;
    private ulong _state2;
    private ulong _state3;

    public SeededRandom(ulong seed)
    {
        _state0 = SplitMix64(ref seed);
        _state1 = SplitMix64(ref seed);
        _state2 = SplitMix64(ref seed);
        _state3 = SplitMix64(ref seed);
    }

    public ulong NextUInt64()
    {
        var result = BitOperations.RotateLeft(_state1 * 5, 7) * 9;
        var shifted = _state1 << 17;
        _state2 ^= _state0;
        _state3 ^= _state1;
        _state1 ^= _state2;
        _state0 ^= _state3;
        _state2 ^= shifted;
        _state3 = BitOperations.RotateLeft(_state3, 45);
        return result;
    }

    /// <summary>Returns a number from 0 to <paramref name="bound"/> - 1, with a negligible bias (below 2⁻³²).</summary>
    public int Next(int bound)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(bound);
        return (int)Math.BigMul(NextUInt64(), (ulong)bound, out _);
    }

    /// <summary>Returns a number from <paramref name="min"/> to <paramref name="max"/>, inclusive.</summary>
    public long NextInRange(long min, long max)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(max, min);
        return min + (long)Math.BigMul(NextUInt64(), (ulong)(max - min) + 1, out _);
    }

    /// <summary>Returns a duration in the inclusive range, in whole microseconds.</summary>
    public TimeSpan NextInRange(TimeSpan min, TimeSpan max) =>
        TimeSpan.FromMicroseconds(NextInRange((long)min.TotalMicroseconds, (long)max.TotalMicroseconds));

    /// <summary>Returns true with the given probability (0 to 1).</summary>
    public bool NextBool(double probability) => (NextUInt64() >> 11) * (1.0 / (1UL << 53)) < probability;

    private static ulong SplitMix64(ref ulong state)
    {
        state += 0x9E3779B97F4A7C15;
        var z = state;
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return z ^ (z >> 31);
    }
}
