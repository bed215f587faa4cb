namespace Ordo.Primitives.Tests;

public sealed class SeededRandomTests
{
    [Fact]
    public void Same_seed_produces_the_same_numbers()
    {
        var first = new SeededRandom(42);
        var second = new SeededRandom(42);
        Assert.Equal(
            Enumerable.Range(0, 1000).Select(_ => first.NextUInt64()),
            Enumerable.Range(0, 1000).Select(_ => second.NextUInt64())
        );
    }

    [Fact]
    public void NextInRange_stays_within_and_reaches_both_bounds()
    {
        var random = new SeededRandom(1);
        var values = Enumerable.Range(0, 10_000).Select(_ => random.NextInRange(-2, 3)).ToHashSet();
        Assert.Equal([-2, -1, 0, 1, 2, 3], values.Order());
        Assert.All(Enumerable.Range(0, 1000), _ => Assert.InRange(random.Next(7), 0, 6));
    }
}
