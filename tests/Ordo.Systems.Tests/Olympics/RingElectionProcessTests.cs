namespace Ordo.Systems.Tests.Olympics;

/// <summary>Tests elections and their options with real processes.</summary>
[Kind(TestKind.RealTime)]
[Part(TestPart.Variants)]
public sealed class RingElectionProcessTests
{
    [Fact]
    public async Task New_leader_is_elected_after_the_leader_and_dispatcher_are_killed()
    {
        await using var olympics = new OlympicsClusterFixture
        {
            ExtraServerArguments = ["--replicated", "--election_period", "0.3"],
        };
        await olympics.InitializeAsync();
        await olympics.KillServerAsync("dispatcher");

        // No server has clients, so the lowest address wins.
        var servers = olympics.FrontEndAddresses.Append(olympics.DatabaseAddress).Zip(olympics.ServerNames.Skip(1));
        var ranking = servers.OrderBy(server => server.First, StringComparer.Ordinal).ToList();
        var (leader, successor) = (ranking[0], ranking[1]);
        await Eventually.TrueAsync("the first leader is elected", () => CountElectionWins(leader) > 0);
        await Eventually.TrueAsync("the successor follows it", () => IsLeaderAsync(leader.First));

        await olympics.KillServerAsync(leader.Second);
        await Eventually.TrueAsync("the successor is elected", () => IsLeaderAsync(successor.First));
        await Eventually.TrueAsync("the successor says so", () => CountElectionWins(successor) > 0);

        int CountElectionWins((string Address, string Name) server) =>
            olympics.GetServerOutputLines(server.Name).Count(line => line == $"I am the leader {server.Address}");

        async Task<bool> IsLeaderAsync(string address)
        {
            var page = await olympics.CallServerAsync(
                olympics.FrontEndAddresses.First(other => other != leader.First),
                "watch/x"
            );
            var listed = page?["status"]?["servers"]?.AsArray() ?? [];
            return listed.Any(server => (bool)server!["isLeader"]! && $"{server["address"]}" == address);
        }
    }

    [Theory]
    [InlineData("--rho 0", "--rho must be 0.000001 to 1000")]
    [InlineData("--delta 1 --rho 100", "every 0.005 seconds")]
    public async Task Invalid_options_are_rejected_before_any_server_starts(string options, string message)
    {
        using var folder = new TemporaryFolder();
        var result = await SystemsProcess.RunAsync(folder.Path, ["olympics", "up", .. options.Split(' ')]);
        Assert.Equal(2, result.ExitCode);
        Assert.Contains(message, Assert.Single(result.ErrorLines), StringComparison.Ordinal);
    }
}
