namespace Ordo.Systems.Tests.Labs.Transfer;

public sealed class SimulationTests
{
    /// <remarks>The protocol must give up after five losses in a row, so a lossy network ends some transfers.</remarks>
    [Theory]
    [InlineData(1, 0.0, 100)]
    [InlineData(1, 0.2, 70)]
    [InlineData(1, 0.5, 5)]
    [InlineData(3, 0.2, 70)]
    [InlineData(64, 0.0, 100)]
    [InlineData(64, 0.2, 70)]
    [InlineData(64, 0.5, 5)]
    public void A_bad_network_never_corrupts_a_file(int window, double loss, int minCompletedPercent)
    {
        var seeds = TestSeed.GetSeeds(fixedCount: 150, variableCount: 50).ToList();

        var completedCount = seeds.Count(seed => new LossySimulation(seed, window, loss).Run());

        Assert.InRange(100 * completedCount / seeds.Count, minCompletedPercent, 100);
    }
}
