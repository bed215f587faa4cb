using Ordo.Olympics.Api;

namespace Ordo.Olympics.Tests;

/// <summary>Tests real server processes that store the scores in files.</summary>
[Tier(TestTier.Integration)]
[Kind(TestKind.RealTime)]
public sealed class FileStoreProcessTests(FileStoreProcessTests.FileStoreClusterFixture olympics)
    : IClassFixture<FileStoreProcessTests.FileStoreClusterFixture>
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
    public async Task Switching_stores_requires_the_same_files_and_all_servers_stopped()
    {
        await using var system = new SwitchableStoreClusterFixture();
        await system.InitializeAsync();
        var update = await system.CallServerAsync(
            system.FrontEndAddresses[0],
            $"incrementMedalTally/Gaul/Gold/{OlympicsClusterFixture.ScoreUpdateSecret}"
        );
        Assert.True(HttpRpcClient.IsSuccessResponse(update), $"{update}");
        await system.KillServerAsync("database");

        AssertServerStartRejected(await system.RunServerToExitAsync("database"), "add --files");
        AssertServerStartRejected(
            await system.RunServerToExitAsync("database", "--files", "scores"),
            "is still running"
        );

        system.StoreOptionValue = "replicated";
        await system.RestartAllServersAsync();
        var tally = await system.CallServerAsync(system.DatabaseAddress, "query_medal_tally_by_team/Gaul");
        Assert.Equal(1, (int?)tally?["medals"]?["Gold"]);
    }

    private static void AssertServerStartRejected(ProcessResult server, string advice)
    {
        Assert.Equal(1, server.ExitCode);
        Assert.Empty(server.OutputLines);
        Assert.Matches($"This system uses --store files, .*{advice}", string.Join('\n', server.ErrorLines));
    }

    private async Task<bool> WatchResponseContainsAsync(string text) =>
        await olympics.CallServerAsync(olympics.FrontEndAddresses[1], "watch/x") is { } page
        && page.ToJsonString().Contains(text, StringComparison.Ordinal);

    public sealed class FileStoreClusterFixture : OlympicsClusterFixture
    {
        protected override IReadOnlyList<string> ExtraServerArguments => ["--store", "files"];
    }

    private sealed class SwitchableStoreClusterFixture : OlympicsClusterFixture
    {
        public string StoreOptionValue { get; set; } = "files";

        protected override IReadOnlyList<string> ExtraServerArguments =>
            ["--store", StoreOptionValue, "--files", "scores"];
    }
}
