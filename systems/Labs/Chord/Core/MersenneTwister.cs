namespace Ordo.Systems.Labs.Chord.Core;

/// <summary>The MT19937 random number generator, from which the registry draws node IDs.</summary>
/// <remarks>
/// Its period is 2^19937 − 1 (Matsumoto and Nishimura, "Mersenne Twister: A 623-dimensionally equidistributed uniform
/// pseudo-random number generator", 1998). The seed is an array, as in the authors' reference implementation of 2002.
/// </remarks>
internal sealed class MersenneTwister
{
    private const int StateLength = 624;
    private const int MiddleOffset = 397;
    private const uint TwistMatrix = 0x9908B0DF;
    private const uint UpperMask = 0x80000000;
    private const uint LowerMask = 0x7FFFFFFF;

    private readonly uint[] _state = new uint[StateLength];
    private int _nextIndex = StateLength;

    /// <summary>Seeds the generator with a nonempty array.</summary>
    public MersenneTwister(params ReadOnlySpan<uint> key)
    {
        if (key.IsEmpty)
        {
            throw new ArgumentException("The seed must contain at least one number.", nameof(key));
        }

        SeedByNumber(19650218);
        SeedByArray(key);
    }

    /// <summary>Returns the next 32 random bits.</summary>
    public uint Next()
    {
        if (_nextIndex == StateLength)
        {
            Twist();
        }

        var value = _state[_nextIndex++];
        value ^= value >> 11;
        value ^= (value << 7) & 0x9D2C5680;
        value ^= (value << 15) & 0xEFC60000;
        return value ^ (value >> 18);
    }

    private void SeedByNumber(uint seed)
    {
        _state[0] = seed;
        for (var i = 1; i < StateLength; i++)
        {
            _state[i] = unchecked((1812433253 * (_state[i - 1] ^ (_state[i - 1] >> 30))) + (uint)i);
        }
    }

    private void SeedByArray(ReadOnlySpan<uint> key)
    {
        var index = 1;
        for (int step = 0, keyIndex = 0; step < Math.Max(StateLength, key.Length); step++)
        {
            MixStateWord(index, 1664525, unchecked(key[keyIndex] + (uint)keyIndex));
            index = AdvanceSeedingIndex(index);
            keyIndex = (keyIndex + 1) % key.Length;
        }

        for (var step = 1; step < StateLength; step++)
        {
            MixStateWord(index, 1566083941, unchecked((uint)-index));
            index = AdvanceSeedingIndex(index);
        }

        _state[0] = UpperMask;
    }

    private void MixStateWord(int index, uint factor, uint addend) =>
        _state[index] = unchecked(
            (_state[index] ^ ((_state[index - 1] ^ (_state[index - 1] >> 30)) * factor)) + addend
        );

    /// <summary>
    /// Returns the next state index. At the end, copies the last word to the first and restarts at 1.
    /// </summary>
    private int AdvanceSeedingIndex(int index)
    {
        if (index < StateLength - 1)
        {
            return index + 1;
        }

        _state[0] = _state[StateLength - 1];
        return 1;
    }

    private void Twist()
    {
        for (var i = 0; i < StateLength; i++)
        {
            var bits = (_state[i] & UpperMask) | (_state[(i + 1) % StateLength] & LowerMask);
            _state[i] = _state[(i + MiddleOffset) % StateLength] ^ (bits >> 1) ^ ((bits & 1) == 0 ? 0 : TwistMatrix);
        }

        _nextIndex = 0;
    }
}
