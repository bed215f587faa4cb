namespace Ordo.Systems.Tests.Olympics;

[Kind(TestKind.RealTime)]
[Part(TestPart.Variants)]
public sealed class DemoTests
{
    [Fact]
    public Task The_demo_passes() => SystemsProcess.AssertDemoPassesAsync("olympics");
}
