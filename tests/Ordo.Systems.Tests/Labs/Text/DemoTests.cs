namespace Ordo.Systems.Tests.Labs.Text;

[Kind(TestKind.RealTime)]
public sealed class DemoTests
{
    [Fact]
    public Task Demo_passes() => SystemsProcess.AssertDemoPassesAsync("text");
}
