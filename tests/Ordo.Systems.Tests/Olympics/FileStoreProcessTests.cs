using Ordo.Systems.Olympics.Api;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>Tests real server processes in the document's design, which is the default.</summary>
[Kind(TestKind.RealTime)]
[Part(TestPart.Variants)]
public sealed class FileStoreProcessTests(OlympicsClusterFixture olympics) : IClassFixture<OlympicsClusterFixture>
{
    [Theory]
    [InlineData("database")]
    [InlineData("frontend 0")]
    public Task No_acknowledged_medal_is_lost_when_a_server_is_killed_under_load(string server) =>
        olympics.AssertNoMedalLostDuringAsync(() => olympics.KillAndRestartServerAsync(server));

    [Fact]
    public async Task Front_ends_read_from_the_database_which_loads_files_at_startup()
    {
        var file = Path.Combine(
            olympics.WorkingFolderPath,
            "ordo-data",
            "olympics",
            "scores",
            "Stone Curling_score.json"
        );
        var update = await olympics.CallServerAsync(
            olympics.FrontEndAddresses[0],
            $"setScore/Stone%20Curling/3/7/{OlympicsClusterFixture.ScoreUpdateSecret}"
        );
        Assert.True(HttpRpcClient.IsSuccessResponse(update), $"{update}");
        var content = await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken);
        Assert.StartsWith("""[{"Gaul":7,"Rome":3},{"Gaul":"1""", content, StringComparison.Ordinal);

        await olympics.KillServerAsync("database");
        var failure = await olympics.CallServerAsync(olympics.FrontEndAddresses[0], "getScore/Stone%20Curling");
        Assert.Equal(
            $"The database at {olympics.DatabaseAddress} did not respond. Try again later.",
            $"{failure?["message"]}"
        );
        await Eventually.TrueAsync("the page shows the error", async () =>
            await WatchResponseContainsAsync("did not respond")
        );

        var edited = content.Replace("\"Gaul\":7", "\"Gaul\":4711", StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, edited, TestContext.Current.CancellationToken);
        await olympics.RestartServerAsync("database");
        await olympics.WaitUntilAllServersRegisteredAsync();
        var response = await olympics.CallServerAsync(olympics.FrontEndAddresses[1], "getScore/Stone%20Curling");
        Assert.Equal("""{"Gaul":4711,"Rome":3}""", response?["scores"]?.ToJsonString());
        await Eventually.TrueAsync("the page shows the score", async () =>
            await WatchResponseContainsAsync("\"Gaul\":4711")
        );
    }

    [Fact]
    public async Task The_scores_of_one_mode_are_not_ignored_by_the_other()
    {
        var result = await olympics.RunServerToExitAsync("database", "--replicated");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(
            "were written without --replicated",
            Assert.Single(result.ErrorLines),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Elections_need_the_dispatcher_and_resume_when_it_restarts()
    {
        var frontEnd = olympics.FrontEndAddresses[0];
        await olympics.KillServerAsync("dispatcher");
        var refusal = await olympics.CallServerAsync(frontEnd, "newElection");
        var score = await olympics.CallServerAsync(frontEnd, "getScore/Luge");
        await olympics.RestartServerAsync("dispatcher");
        await olympics.WaitUntilAllServersRegisteredAsync();

        Assert.StartsWith("The dispatcher at", $"{refusal?["message"]}", StringComparison.Ordinal);
        Assert.True(HttpRpcClient.IsSuccessResponse(score));
        await olympics.CallServerAsync(frontEnd, "newElection");
        await Eventually.TrueAsync("an election ends", () => olympics.HasPrinted("Election started by"));
        await olympics.ReadUntilRaffleIsWonAsync(frontEnd);
    }

    [Theory]
    [InlineData("multicastMsg/1/7/1")]
    [InlineData("multicastAck/1/7/1/127.0.0.1:1")]
    [InlineData("passElection/127.0.0.1:1/0")]
    [InlineData("setClock/5")]
    public async Task A_foreign_server_is_refused(string request)
    {
        var response = await olympics.CallServerAsync(olympics.FrontEndAddresses[0], request);
        Assert.Contains("other implementations cannot join", $"{response?["message"]}", StringComparison.Ordinal);
    }

    private async Task<bool> WatchResponseContainsAsync(string text) =>
        await olympics.CallServerAsync(olympics.FrontEndAddresses[1], "watch/x") is { } page
        && page.ToJsonString().Contains(text, StringComparison.Ordinal);
}
