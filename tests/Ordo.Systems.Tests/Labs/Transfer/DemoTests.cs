namespace Ordo.Systems.Tests.Labs.Transfer;

[Kind(TestKind.RealTime)]
public sealed class DemoTests
{
    [Fact]
    public Task The_demo_passes() => SystemsProcess.AssertDemoPassesAsync("transfer");
}
