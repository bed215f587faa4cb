namespace Ordo.Systems.Tests.Labs.Broker;

[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class ReadmeTests
{
    [Fact]
    public Task Commands_print_the_documented_output()
    {
        ZmqProcessHarness.RequireLibzmq();
        return LabReadme.AssertCommandsWorkAsync("systems/Labs/Broker/README.md", "to b'isprime'", "to b'gcd'");
    }
}
