using Ordo.Primitives;

namespace Ordo.Storage.Tests;

/// <summary>
/// Runs a randomized test once for each seed of <see cref="TestSeed.GetSeeds"/>, and names the seed that fails.
/// </summary>
internal static class SeededTestRunner
{
    public static void RunForEachSeed(int fixedCount, int variableCount, Action<SeededRandom> test)
    {
        foreach (var seed in TestSeed.GetSeeds(fixedCount, variableCount))
        {
            try
            {
                test(new SeededRandom(seed));
            }
            catch (Exception exception)
            {
                throw new InvalidOperationException($"Seed {seed} fails: {exception.Message}", exception);
            }
        }
    }
}
