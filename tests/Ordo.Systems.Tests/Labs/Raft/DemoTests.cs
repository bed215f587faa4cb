namespace Ordo.Systems.Tests.Labs.Raft;

/// <summary>Runs the demo, which suspends and kills real server processes.</summary>
[Kind(TestKind.RealTime)]
[Part(TestPart.Variants)]
public sealed class DemoTests
{
    [Fact]
    public Task Demo_passes() => SystemsProcess.AssertDemoPassesAsync("raft");
}
