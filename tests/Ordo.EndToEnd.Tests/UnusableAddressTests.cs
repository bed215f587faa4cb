namespace Ordo.EndToEnd.Tests;

/// <summary>Tests that an address that cannot be connected to is explained without the system's error codes.</summary>
[Tier(TestTier.Integration)]
public sealed class UnusableAddressTests
{
    [Theory]
    [InlineData("0.0.0.0:7410", "wildcard address")]
    [InlineData("[::]:7410", "wildcard address")]
    [InlineData("ordo.invalid:7410", "host name cannot be resolved")]
    public async Task Client_explains_the_address(string address, string explanation)
    {
        using var folder = new TemporaryFolder();

        var result = await TestChildProcess.RunOrdoAsync(folder.Path, "next", "orders", "--server", address);

        result.AssertFailedWithOneErrorLine(ExitCodes.Unavailable, explanation);
    }

    [Fact]
    public async Task Member_explains_the_address_of_a_new_member()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(1);

        var result = await TestChildProcess.RunOrdoAsync(
            cluster.WorkingDirectory,
            [
                "cluster",
                "add",
                "ordo.invalid:7412",
                "--timeout",
                "30s",
                "--server",
                cluster.GetMemberClient(1).ApiAddress,
            ]
        );

        result.AssertFailedWithOneErrorLine(ExitCodes.Rejected, "the host name cannot be resolved");
    }
}
