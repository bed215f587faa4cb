using Ordo.Olympics.Api;

namespace Ordo.Olympics.Tests;

/// <summary>Tests <c>--store files</c> with real processes.</summary>
[Tier(TestTier.Integration)]
public sealed class FileStoreProcessTests(FileStoreProcessTests.WithFiles games)
    : IClassFixture<FileStoreProcessTests.WithFiles>
{
    [Theory]
    [InlineData("database")]
    [InlineData("frontend 0")]
    public Task No_acknowledged_medal_is_lost_when_a_server_is_killed_under_load(string server) =>
        games.CountMedalsWhileAsync(() => games.KillAndStartAsync(server));

    [Fact]
    public async Task Scores_come_from_the_database_which_loads_its_files_at_start()
    {
        var file = Path.Combine(games.Folder, "ordo-data", "olympics", "scores", "Stone Curling_score.json");
        var update = await games.AskAsync(games.FrontEnds[0], $"setScore/Stone%20Curling/3/7/{RunningGames.Secret}");
        Assert.True(Peers.IsSuccess(update), $"{update}");
        var content = await File.ReadAllTextAsync(file, TestContext.Current.CancellationToken);
        Assert.StartsWith("""[{"Gaul":7,"Rome":3},{"Gaul":"1""", content, StringComparison.Ordinal);

        await games.KillAsync("database");
        var failure = await games.AskAsync(games.FrontEnds[0], "getScore/Stone%20Curling");
        Assert.Equal($"The database at {games.Database} did not respond. Try again later.", $"{failure?["message"]}");
        await Until.TrueAsync("the page shows the error", async () => await PageShowsAsync("did not respond"));

        var edited = content.Replace("\"Gaul\":7", "\"Gaul\":4711", StringComparison.Ordinal);
        await File.WriteAllTextAsync(file, edited, TestContext.Current.CancellationToken);
        await games.StartAgainAsync("database");
        await games.AllListedAsync();
        var response = await games.AskAsync(games.FrontEnds[1], "getScore/Stone%20Curling");
        Assert.Equal("""{"Gaul":4711,"Rome":3}""", response?["scores"]?.ToJsonString());
        await Until.TrueAsync("the page shows the score", async () => await PageShowsAsync("\"Gaul\":4711"));
    }

    [Fact]
    public async Task The_store_changes_only_with_the_same_files_and_after_all_servers_have_stopped()
    {
        await using var system = new Switchable();
        await system.InitializeAsync();
        var update = await system.AskAsync(system.FrontEnds[0], $"incrementMedalTally/Gaul/Gold/{RunningGames.Secret}");
        Assert.True(Peers.IsSuccess(update), $"{update}");
        await system.KillAsync("database");

        AssertRejected(await system.RunToExitAsync("database"), "add --files");
        AssertRejected(await system.RunToExitAsync("database", "--files", "scores"), "is still running");

        system.Store = "replicated";
        await system.RestartAllAsync();
        var tally = await system.AskAsync(system.Database, "query_medal_tally_by_team/Gaul");
        Assert.Equal(1, (int?)tally?["medals"]?["Gold"]);
    }

    private static void AssertRejected(Finished server, string advice)
    {
        Assert.Equal(1, server.ExitCode);
        Assert.Empty(server.Output);
        Assert.Matches($"This system uses --store files, .*{advice}", string.Join('\n', server.Errors));
    }

    private async Task<bool> PageShowsAsync(string text) =>
        await games.AskAsync(games.FrontEnds[1], "watch/x") is { } page
        && page.ToJsonString().Contains(text, StringComparison.Ordinal);

    public sealed class WithFiles : RunningGames
    {
        protected override IReadOnlyList<string> Options => ["--store", "files"];
    }

    private sealed class Switchable : RunningGames
    {
        public string Store { get; set; } = "files";

        protected override IReadOnlyList<string> Options => ["--store", Store, "--files", "scores"];
    }
}
