using System;

namespace Ordo.StateMachine;

/// <summary>
/// Derives topic IDs. A recreated topic gets a new ID, so a read can reject a cursor from the old topic.
/// </summary>
/// <remarks>
/// An ID combines the log position and the wall clock at which the topic was created. The position alone is not enough,
/// because a cluster that is initialized again repeats positions. Fibonacci hashing spreads the clock value over the
/// range of IDs, and the position is then added. If exactly one of the two inputs differs, the IDs differ. If both
/// inputs differ, the IDs collide with a probability of about 2⁻⁵³.
/// </remarks>
public static class TopicIds
{
    /// <summary>The largest ID. JavaScript represents all integers up to it exactly.</summary>
    public const ulong Max = (1UL << 53) - 1;

    /// <summary>
    /// 2⁵³ divided by the golden ratio. The multiplier is odd, so different clock values yield different products
    /// modulo 2⁵³.
    /// </summary>
    private const ulong HashMultiplier = 0x13C6EF372FE94F;

    /// <summary>Returns the ID of a new topic, from 1 to <see cref="Max"/>.</summary>
    /// <param name="position">The log position of the command that creates the topic.</param>
    /// <param name="wallClockMs">The command's timestamp, in Unix milliseconds.</param>
    public static ulong Create(ulong position, long wallClockMs) =>
        Math.Max(1, unchecked(position + ((ulong)wallClockMs * HashMultiplier)) & Max);
}
