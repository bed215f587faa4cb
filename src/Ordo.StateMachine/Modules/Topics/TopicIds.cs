using System;

namespace Ordo.StateMachine;

/// <summary>Derives the IDs of topics, which let a cursor detect that its topic was replaced.</summary>
/// <remarks>
/// The log position alone is not enough, because a cluster that is bootstrapped again repeats positions. The wall clock
/// is therefore spread over the range of IDs by Fibonacci hashing, and added to the position. Two IDs always differ if
/// only the position or only the clock differs. If both differ, they are equal with a probability of about 2⁻⁵³.
/// </remarks>
public static class TopicIds
{
    /// <summary>The largest ID. JavaScript represents all integers up to it exactly.</summary>
    public const ulong Max = (1UL << 53) - 1;

    /// <summary>2⁵³ divided by the golden ratio. It is odd, so different clocks have different products.</summary>
    private const ulong HashMultiplier = 0x13C6EF372FE94F;

    /// <summary>Returns the ID of a new topic, from 1 to <see cref="Max"/>.</summary>
    /// <param name="position">The log position of the command that creates the topic.</param>
    /// <param name="wallClockMs">The wall clock in that command, in Unix milliseconds.</param>
    public static ulong Create(ulong position, long wallClockMs) =>
        Math.Max(1, unchecked(position + ((ulong)wallClockMs * HashMultiplier)) & Max);
}
