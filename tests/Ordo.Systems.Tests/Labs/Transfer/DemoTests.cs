namespace Ordo.Systems.Tests.Labs.Transfer;

[Kind(TestKind.RealTime)]
[Tier(TestTier.Integration)]
public sealed class DemoTests
{
    [Fact]
    public Task The_demo_passes() => SystemsProcess.AssertDemoPassesAsync("transfer");
}
