namespace Ordo.Systems.Tests.Labs.Primes;

[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class ReadmeTests
{
    [Fact]
    public Task Commands_print_the_documented_output() =>
        LabReadme.AssertCommandsWorkAsync("systems/Labs/Primes/README.md", "listens");
}
