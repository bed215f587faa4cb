namespace Ordo.Systems.Tests.FileSystem;

[Kind(TestKind.RealTime)]
public sealed class DemoTests
{
    [Fact]
    public Task Demo_passes() => SystemsProcess.AssertDemoPassesAsync("files");
}
