using Ordo.Primitives;

namespace Ordo.Storage.Tests;

/// <summary>
/// Runs a randomized test once for each seed of <see cref="TestSeed.Range"/>, and names the seed that fails.
/// </summary>
internal static class Seeds
{
    public static void Run(int fixedCount, int variableCount, Action<SeededRandom> test)
    {
        foreach (var seed in TestSeed.Range(fixedCount, variableCount))
        {
            try
            {
                test(new SeededRandom(seed));
            }
            catch (Exception failure)
            {
                throw new InvalidOperationException($"Seed {seed} fails: {failure.Message}", failure);
            }
        }
    }
}
