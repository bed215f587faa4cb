namespace Ordo.Systems.Tests.Sequencer;

/// <summary>Runs the document's scenario as a smoke test.</summary>
[Kind(TestKind.RealTime)]
public sealed class DemoTests
{
    [Fact]
    public Task Demo_passes() => SystemsProcess.AssertDemoPassesAsync("sequencer");
}
