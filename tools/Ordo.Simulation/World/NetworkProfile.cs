using Ordo.Primitives;

namespace Ordo.Simulation;

/// <summary>The latency and reliability of a network. Probabilities apply to each message.</summary>
/// <param name="MinDelay">The minimum delay.</param>
/// <param name="MaxDelay">The maximum delay without a latency spike.</param>
/// <param name="LatencySpikeChance">The probability of an extra delay of up to 20 times the maximum.</param>
/// <param name="LossChance">The probability that a message is lost although the connection stays open.</param>
/// <param name="DuplicateChance">The probability that a message arrives twice.</param>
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
    /// <summary>The bandwidth of each connection, or null if it is unlimited.</summary>
    public int? BytesPerSecond { get; init; }

    /// <summary>
    /// Picks how a run's network behaves without faults. In half of the runs, it behaves like TCP. In the other runs,
    /// it loses, duplicates and reorders messages.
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

    /// <summary>Returns a copy with more delay, loss and duplication.</summary>
    public NetworkProfile CreateDegradedCopy(SeededRandom random) =>
        this with
        {
            MaxDelay = MaxDelay + random.NextInRange(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(40)),
            LatencySpikeChance = 0.05,
            LossChance = random.NextBool(0.5) ? 0.25 : 0.05,
            DuplicateChance = 0.1,
            PreservesOrder = false,
        };

    /// <summary>Returns a copy that is so slow that even the simulator's small commands arrive in parts.</summary>
    public NetworkProfile CreateSlowCopy(SeededRandom random) =>
        this with
        {
            BytesPerSecond = (int)random.NextInRange(1_000, 10_000),
        };

    public TimeSpan PickDelay(SeededRandom random)
    {
        var delay = random.NextInRange(MinDelay, MaxDelay);
        return random.NextBool(LatencySpikeChance) ? delay + random.NextInRange(TimeSpan.Zero, 20 * MaxDelay) : delay;
    }
}
