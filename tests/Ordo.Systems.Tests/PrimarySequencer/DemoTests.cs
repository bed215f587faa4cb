namespace Ordo.Systems.Tests.PrimarySequencer;

[Kind(TestKind.RealTime)]
public sealed class DemoTests
{
    [Fact]
    public Task Demo_passes() => SystemsProcess.AssertDemoPassesAsync("primary");
}
