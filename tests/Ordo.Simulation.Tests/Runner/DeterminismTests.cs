using System.Text;
using Ordo.Primitives;

namespace Ordo.Simulation.Tests.Runner;

/// <summary>Tests that a run depends only on its seed and the code.</summary>
public sealed class DeterminismTests
{
    public static TheoryData<ulong> Seeds =>
        new(TestSeed.GetSeeds(TestRun.ChooseCount(usual: 1, exhaustive: 3), variableCount: 0));

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Same_seed_produces_the_same_trace(ulong seed)
    {
        using var first = new HashingWriter();
        using var second = new HashingWriter();
        var run = SimulationResult.RunSeed(seed, trace: first);
        var rerun = SimulationResult.RunSeed(seed, trace: second);
        Assert.True(first.LineCount > 10_000, $"The trace has only {first.LineCount} lines.");
        Assert.Equal((run.EventCount, first.LineCount, first.Hash), (rerun.EventCount, second.LineCount, second.Hash));
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public void Same_seed_produces_the_same_trace_with_lock_clients()
    {
        using var first = new HashingWriter();
        using var second = new HashingWriter();
        SimulationResult.RunSeed(1, "locks", first);
        SimulationResult.RunSeed(1, "locks", second);
        Assert.Equal(first.Hash, second.Hash);
    }

    [Fact]
    public void Tracing_does_not_change_the_run()
    {
        Assert.Equal(
            SimulationResult.RunSeed(4, trace: new HashingWriter()).EventCount,
            SimulationResult.RunSeed(4).EventCount
        );
    }

    [Fact]
    public void Different_seeds_produce_different_traces()
    {
        using var first = new HashingWriter();
        using var second = new HashingWriter();
        SimulationResult.RunSeed(5, trace: first);
        SimulationResult.RunSeed(6, trace: second);
        Assert.NotEqual(first.Hash, second.Hash);
    }

    /// <summary>Hashes and counts lines without storing them.</summary>
    private sealed class HashingWriter : TextWriter
    {
        public override Encoding Encoding => Encoding.UTF8;

        public ulong Hash { get; private set; }

        public int LineCount { get; private set; }

        public override void WriteLine(string? value)
        {
            Hash = Hash64.Compute(Encoding.UTF8.GetBytes(value ?? ""), Hash);
            LineCount++;
        }
    }
}
