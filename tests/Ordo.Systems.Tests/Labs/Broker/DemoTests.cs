namespace Ordo.Systems.Tests.Labs.Broker;

[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class DemoTests
{
    [Fact]
    public Task Demo_passes()
    {
        ZmqProcessHarness.RequireLibzmq();
        return SystemsProcess.AssertDemoPassesAsync("broker");
    }
}
