namespace Ordo.Olympics.Tests;

/// <summary>Whoever speaks the interface of the specification can use the games.</summary>
[Tier(TestTier.Integration)]
public sealed class ForeignClientTests(ForeignClientTests.WithoutRaffle games)
    : IClassFixture<ForeignClientTests.WithoutRaffle>
{
    [Fact]
    public async Task A_client_written_from_the_specification_finds_all_as_it_says()
    {
        await using var client = Python.Start("games_client.py", [], games.Dispatcher, RunningGames.Secret);
        var finished = await client.FinishedAsync();
        Assert.True(finished.ExitCode == 0, string.Join('\n', finished.Errors));
        Assert.Equal(7, finished.Output.Count);
    }

    /// <summary>Nobody draws winners but the client.</summary>
    public sealed class WithoutRaffle : RunningGames
    {
        protected override int Count => 3;

        protected override IReadOnlyList<string> Options => ["--is_raffle", "False"];
    }
}
