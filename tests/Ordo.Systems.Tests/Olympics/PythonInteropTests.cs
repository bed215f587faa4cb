namespace Ordo.Systems.Tests.Olympics;

/// <summary>Tests real Olympics processes with an independent Python program that uses only the HTTP API.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class PythonInteropTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_Python_client_passes_every_check(bool isReplicated)
    {
        // A periodic draw would remove raffle entries that the script expects to see.
        await using var olympics = new OlympicsClusterFixture
        {
            FrontEndCount = 3,
            ExtraServerArguments =
            [
                "--is_raffle",
                "False",
                "--election_period",
                "1",
                "--replicated",
                $"{isReplicated}",
            ],
        };
        await olympics.InitializeAsync();

        await using var client = Python.StartScript(
            "Olympics/olympics_client.py",
            [],
            olympics.DispatcherAddress,
            OlympicsClusterFixture.ScoreUpdateSecret
        );

        Assert.Equal(7, (await client.WaitForResultAsync()).AssertSuccess().Count);
    }
}
