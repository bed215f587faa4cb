namespace Ordo.Systems.Tests.Labs.Chord;

[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class DemoTests
{
    [Fact]
    public Task Demo_passes() => SystemsProcess.AssertDemoPassesAsync("chord");
}
