using System.Text;
using Ordo.Primitives;

namespace Ordo.Simulation.Tests.Runner;

/// <summary>Tests that a run depends only on its seed and the code.</summary>
[Tier(TestTier.Integration)]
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
    [Part(TestPart.Seeds)]
    public void Same_seed_produces_the_same_trace_with_lock_clients()
    {
        using var first = new HashingWriter();
        using var second = new HashingWriter();
        var run = SimulationResult.RunSeed(1, "locks", first);
        SimulationResult.RunSeed(1, "locks", second);
        Assert.True(run.Counters.LockHandovers > 0, "No client got a lock from another client.");
        Assert.Equal(first.Hash, second.Hash);
    }

    [Fact]
    public void Tracing_does_not_change_the_run()
    {
        using var trace = new HashingWriter();
        var tracedRun = SimulationResult.RunSeed(4, trace: trace);
        Assert.NotEqual(0, trace.LineCount);
        Assert.Equal(SimulationResult.RunSeed(4).EventCount, tracedRun.EventCount);
    }

    [Fact]
    public void Different_seeds_produce_different_traces()
    {
        Assert.NotEqual(HashFirstSecond(seed: 5), HashFirstSecond(seed: 6));

        // The trace of a whole run starts with its seed, so it would differ even if the events were the same.
        static ulong HashFirstSecond(ulong seed)
        {
            using var trace = new HashingWriter();
            var world = new SimulationWorld(seed, LabExperiment.CreateProfile(memberCount: 3), trace);
            world.StartCluster();
            world.RunUntil(world.EventQueue.Now + TimeSpan.FromSeconds(1));
            return trace.Hash;
        }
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
