using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>The character of a network. Chances are per message.</summary>
/// <param name="MinDelay">The shortest way.</param>
/// <param name="MaxDelay">The longest usual way.</param>
/// <param name="LatencySpikeChance">How many messages take up to twenty times the longest usual way.</param>
/// <param name="LossChance">How many get lost although the connection stays.</param>
/// <param name="DuplicateChance">How many arrive twice.</param>
/// <param name="PreservesOrder">Whether messages of one connection arrive in order, as over TCP.</param>
internal sealed record NetworkProfile(
    TimeSpan MinDelay,
    TimeSpan MaxDelay,
    double LatencySpikeChance,
    double LossChance,
    double DuplicateChance,
    bool PreservesOrder
)
{
    /// <summary>
    /// A network as a seed has it while no fault is on: half of them like TCP, the others worse than any connection may
    /// be.
    /// </summary>
    public static NetworkProfile CreateRandom(SeededRandom random)
    {
        var min = random.NextInRange(TimeSpan.FromMicroseconds(20), TimeSpan.FromMicroseconds(300));
        var max =
            min
            + random.NextInRange(
                TimeSpan.FromMicroseconds(30),
                TimeSpan.FromMilliseconds(random.NextBool(0.3) ? 12 : 2)
            );
        return random.NextBool(0.5)
            ? new NetworkProfile(min, max, 0.002, 0, 0, PreservesOrder: true)
            : new NetworkProfile(min, max, 0.01, random.NextBool(0.5) ? 0.02 : 0.002, 0.02, PreservesOrder: false);
    }

    /// <summary>The same network in a bad hour.</summary>
    public NetworkProfile CreateDegradedCopy(SeededRandom random) =>
        this with
        {
            MaxDelay = MaxDelay + random.NextInRange(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(40)),
            LatencySpikeChance = 0.05,
            LossChance = random.NextBool(0.5) ? 0.25 : 0.05,
            DuplicateChance = 0.1,
            PreservesOrder = false,
        };

    /// <summary>How long one message takes.</summary>
    public TimeSpan PickDelay(SeededRandom random)
    {
        var delay = random.NextInRange(MinDelay, MaxDelay);
        return random.NextBool(LatencySpikeChance) ? delay + random.NextInRange(TimeSpan.Zero, 20 * MaxDelay) : delay;
    }
}
