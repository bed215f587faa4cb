namespace Ordo.Olympics.Tests;

/// <summary>Python programs that know only the HTTP protocol use a system of real processes.</summary>
[Tier(TestTier.Integration)]
public sealed class ForeignClientTests
{
    [Theory]
    [InlineData("replicated")]
    [InlineData("files")]
    public async Task A_Python_client_passes_every_check(string store)
    {
        await using var games = new Configured(frontEnds: 3, "--store", store, "--election_period", "1");
        await RunAsync(games, "games_client.py", checks: 8);
    }

    [Fact]
    public async Task A_foreign_front_end_takes_part_in_the_multicast_and_cannot_block_it()
    {
        await using var games = new Configured(frontEnds: 2);
        await RunAsync(games, "foreign_front_end.py", checks: 5);
    }

    private static async Task RunAsync(RunningGames games, string script, int checks)
    {
        await games.InitializeAsync();
        await using var client = Python.Start(script, [], games.Dispatcher, RunningGames.Secret);
        var finished = await client.FinishedAsync();
        Assert.True(finished.ExitCode == 0, string.Join('\n', finished.Errors));
        Assert.Equal(checks, finished.Output.Count);
    }

    /// <summary>The dispatcher draws no winners, so the scripts see every raffle entry.</summary>
    private sealed class Configured(int frontEnds, params string[] options) : RunningGames
    {
        protected override int Count => frontEnds;

        protected override IReadOnlyList<string> Options => ["--is_raffle", "False", .. options];
    }
}
