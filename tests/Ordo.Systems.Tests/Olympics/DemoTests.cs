namespace Ordo.Systems.Tests.Olympics;

[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class DemoTests
{
    [Fact]
    public Task The_demo_passes() => SystemsProcess.AssertDemoPassesAsync("olympics");
}
