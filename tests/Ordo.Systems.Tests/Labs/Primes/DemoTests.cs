namespace Ordo.Systems.Tests.Labs.Primes;

[Kind(TestKind.RealTime)]
public sealed class DemoTests
{
    [Fact]
    public Task Demo_passes() => SystemsProcess.AssertDemoPassesAsync("primes");
}
