namespace Ordo.Olympics.Tests;

/// <summary>Tests real Olympics processes with independent Python programs that use only the HTTP API.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class PythonInteropTests
{
    [Theory]
    [InlineData("replicated")]
    [InlineData("files")]
    public async Task A_Python_client_passes_every_check(string store)
    {
        await using var olympics = new RaffleDisabledClusterFixture(
            frontEnds: 3,
            "--store",
            store,
            "--election_period",
            "1"
        );
        await StartClusterAndAssertScriptPassesAsync(olympics, "olympics_client.py", checks: 8);
    }

    [Fact]
    public async Task Foreign_front_end_joins_the_multicast_and_cannot_block_it()
    {
        await using var olympics = new RaffleDisabledClusterFixture(frontEnds: 2);
        await StartClusterAndAssertScriptPassesAsync(olympics, "foreign_front_end.py", checks: 5);
    }

    private static async Task StartClusterAndAssertScriptPassesAsync(
        OlympicsClusterFixture olympics,
        string script,
        int checks
    )
    {
        await olympics.InitializeAsync();
        await using var client = Python.StartScript(
            script,
            [],
            olympics.DispatcherAddress,
            OlympicsClusterFixture.ScoreUpdateSecret
        );
        var result = await client.WaitForResultAsync();
        Assert.True(result.ExitCode == 0, string.Join('\n', result.ErrorLines));
        Assert.Equal(checks, result.OutputLines.Count);
    }

    /// <summary>
    /// Runs the servers without the periodic raffle draw. A draw would remove raffle entries that the Python scripts
    /// expect to see.
    /// </summary>
    private sealed class RaffleDisabledClusterFixture(int frontEnds, params string[] options) : OlympicsClusterFixture
    {
        protected override int FrontEndCount => frontEnds;

        protected override IReadOnlyList<string> ExtraServerArguments => ["--is_raffle", "False", .. options];
    }
}
