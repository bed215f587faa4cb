using System.Collections.Concurrent;
using System.Globalization;
using FsCheck;
using FsCheck.Fluent;

namespace Ordo.TestSupport;

/// <summary>
/// Provides the seed of all randomized tests. The seed is fixed in the default and integration tiers, so that a test
/// run does not fail by chance on a bug that is unrelated to your change. <c>./test --all</c> picks a new random seed.
/// Set <c>ORDO_TEST_SEED</c> to replay a specific seed.
/// </summary>
public static class TestSeed
{
    /// <summary>
    /// The seed of the default and integration tiers. Many tests run two ranges of seeds, one starting at 1 and one
    /// starting at this value. The value is large, so that the ranges do not overlap.
    /// </summary>
    private const int FixedSeed = 1_000_000;

    private static readonly ConcurrentDictionary<string, bool> IdsOfTestsThatUsedSeed = new();

    internal static int Value { get; } = ChooseSeed();

    /// <summary>Returns the seed. If the current test fails, its failure message names the seed.</summary>
    public static int Get()
    {
        if (TestContext.Current.Test is { } test)
        {
            IdsOfTestsThatUsedSeed[test.UniqueID] = true;
        }

        return Value;
    }

    /// <summary>
    /// Returns the seeds 1 to <paramref name="fixedCount"/>, followed by <paramref name="variableCount"/> more seeds.
    /// The additional seeds count up from the value of <see cref="Get"/>.
    /// </summary>
    public static IEnumerable<ulong> GetSeeds(int fixedCount, int variableCount = 1)
    {
        var first = (ulong)Get();
        var fixedSeeds = Enumerable.Range(1, fixedCount).Select(seed => (ulong)seed);
        return fixedSeeds.Concat(Enumerable.Range(0, variableCount).Select(offset => first + (ulong)offset));
    }

    /// <summary>Checks an FsCheck property with values that are generated from the seed.</summary>
    public static void CheckWithTestSeed(this Property property)
    {
        // FsCheck's generator is SplitMix64, and this is its standard increment.
        const ulong Gamma = 0x9E3779B97F4A7C15;
        property.Check(Config.QuickThrowOnFailure.WithQuietOnSuccess(true).WithReplay((ulong)Get(), Gamma));
    }

    internal static bool WasUsedByTest(string testId) => IdsOfTestsThatUsedSeed.ContainsKey(testId);

    private static int ChooseSeed()
    {
        var text = Environment.GetEnvironmentVariable("ORDO_TEST_SEED");
        if (string.IsNullOrEmpty(text))
        {
            return TestRun.Tier == TestTier.All ? Random.Shared.Next(FixedSeed, int.MaxValue) : FixedSeed;
        }

        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seed)
            ? seed
            : throw new InvalidOperationException(
                $"Invalid ORDO_TEST_SEED '{text}'. Use a number from 0 to {int.MaxValue}."
            );
    }
}
