namespace Ordo.Olympics.Tests;

/// <summary>Tests elections and their options with real processes.</summary>
[Tier(TestTier.Integration)]
public sealed class RingProcessTests
{
    [Theory]
    [InlineData("replicated")]
    [InlineData("files")]
    public async Task The_survivors_elect_a_new_leader_without_the_leader_or_the_dispatcher(string store)
    {
        await using var games = new FrequentElections(store);
        await games.InitializeAsync();
        await games.KillAsync("dispatcher");

        // No server has clients, so the lowest address wins.
        var servers = games.FrontEnds.Append(games.Database).Zip(games.Names.Skip(1));
        var ranking = servers.OrderBy(server => server.First, StringComparer.Ordinal).ToList();
        var (leader, successor) = (ranking[0], ranking[1]);
        await Until.TrueAsync("the first leader is elected", () => Victories(leader) > 0);
        await Until.TrueAsync("the successor follows it", () => IsLeaderAsync(leader.First));

        await games.KillAsync(leader.Second);
        await Until.TrueAsync("the successor is elected", () => IsLeaderAsync(successor.First));
        await Until.TrueAsync("the successor says so", () => Victories(successor) > 0);

        int Victories((string Address, string Name) server) =>
            games.OutputOf(server.Name).Count(line => line == $"I am the leader {server.Address}");

        async Task<bool> IsLeaderAsync(string address)
        {
            var page = await games.AskAsync(games.FrontEnds.First(other => other != leader.First), "watch/x");
            var listed = page?["picture"]?["servers"]?.AsArray() ?? [];
            return listed.Any(server => (bool)server!["leads"]! && $"{server["address"]}" == address);
        }
    }

    [Theory]
    [InlineData("--rho 0", "--rho must be 0.000001 to 1000")]
    [InlineData("--delta 1 --rho 100", "every 0.005 seconds")]
    [InlineData("--store files --pull_every 1", "Remove --pull_every")]
    public async Task Invalid_options_are_rejected_before_any_server_starts(string options, string message)
    {
        using var folder = new TemporaryFolder();
        var finished = await RunningProgram.RunOrdoAsync(folder.Path, ["olympics", "up", .. options.Split(' ')]);
        Assert.Equal(2, finished.ExitCode);
        Assert.Contains(message, Assert.Single(finished.Errors), StringComparison.Ordinal);
    }

    private sealed class FrequentElections(string store) : RunningGames
    {
        protected override IReadOnlyList<string> Options => ["--store", store, "--election_period", "0.3"];
    }
}
