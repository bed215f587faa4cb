using System.Text;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Olympics.Scores;
using Ordo.Primitives;
using Ordo.Storage;
using Ordo.Testing;

namespace Ordo.Olympics.Tests;

/// <summary>
/// Tests how scores are copied between the cluster and the directory of score files. Also tests switching between
/// storing the scores in the cluster and storing them only in files.
/// </summary>
public sealed class ScoreFileSynchronizerTests : IAsyncLifetime
{
    private const string GaulMedalFileName = "Gaul_medal.json";

    private readonly MemoryDisk _memoryDisk = new();
    private OrdoTestMember _ordoTestMember = null!;
    private IReplica<Scoreboard> _scoreboardReplica = null!;

    private static CancellationToken TestCancellationToken => TestContext.Current.CancellationToken;

    private long GoldMedalCountInCluster => _scoreboardReplica.Read(state => state.Rows["Gaul"]["Gold"].Value);

    public async ValueTask InitializeAsync()
    {
        _ordoTestMember = await OrdoTestMember.StartAsync();
        _scoreboardReplica = await _ordoTestMember.Client.GetTopic("olympics").JoinAsync<Scoreboard>();
    }

    public async ValueTask DisposeAsync()
    {
        await _scoreboardReplica.DisposeAsync();
        await _ordoTestMember.DisposeAsync();
    }

    [Fact]
    public async Task Medals_survive_a_switch_to_the_file_store_and_back()
    {
        await AddGoldToClusterAsync(1);
        await ImportAndExportScoreFilesAsync(_memoryDisk);
        await AddGoldToFileStoreAsync(4);

        await ImportAndExportScoreFilesAsync(_memoryDisk);

        Assert.Equal((5, 5), (GoldMedalCountInCluster, ReadGoldMedalCountFromFile(_memoryDisk)));
    }

    [Fact]
    public async Task A_file_is_imported_once_and_then_updated_from_the_cluster()
    {
        await AddGoldToFileStoreAsync(4);
        await ImportAndExportScoreFilesAsync(_memoryDisk);
        await AddGoldToClusterAsync(1); // The front ends continue while the database server is down.

        await ImportAndExportScoreFilesAsync(_memoryDisk);

        Assert.Equal((5, 5), (GoldMedalCountInCluster, ReadGoldMedalCountFromFile(_memoryDisk)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Conflicting_changes_block_startup_until_the_file_is_removed(bool wasExported)
    {
        await AddGoldToClusterAsync(1);
        if (wasExported)
        {
            await ImportAndExportScoreFilesAsync(_memoryDisk);
        }

        await AddGoldToClusterAsync(1);
        await AddGoldToFileStoreAsync(4);

        var error = await Assert.ThrowsAsync<CommandException>(() => ImportAndExportScoreFilesAsync(_memoryDisk));
        Assert.Contains($"{GaulMedalFileName} and the replicated store both", error.Message, StringComparison.Ordinal);
        Assert.Equal((2, wasExported ? 5 : 4), (GoldMedalCountInCluster, ReadGoldMedalCountFromFile(_memoryDisk)));

        _memoryDisk.DeleteFile(GaulMedalFileName);
        await ImportAndExportScoreFilesAsync(_memoryDisk);
        Assert.Equal((2, 2), (GoldMedalCountInCluster, ReadGoldMedalCountFromFile(_memoryDisk)));
    }

    [Fact]
    public async Task The_export_of_another_cluster_is_not_overwritten()
    {
        await AddGoldToClusterAsync(5);
        await ImportAndExportScoreFilesAsync(_memoryDisk);
        await _scoreboardReplica.DisposeAsync();
        _scoreboardReplica = await _ordoTestMember
            .Client.GetTopic("other")
            .JoinAsync<Scoreboard>(cancellationToken: TestCancellationToken);
        await AddGoldToClusterAsync(1);

        await Assert.ThrowsAsync<CommandException>(() => ImportAndExportScoreFilesAsync(_memoryDisk));

        Assert.Equal((1, 5), (GoldMedalCountInCluster, ReadGoldMedalCountFromFile(_memoryDisk)));
    }

    [Fact]
    public void Import_does_not_overwrite_a_concurrent_update()
    {
        var board = new Scoreboard();
        board.Apply(CreateGoldMedalChange(1));
        var import = CreateGoldMedalChange(5) with { Kind = ScoreChangeKind.Import, Expected = board.Rows["Gaul"] };
        board.Apply(CreateGoldMedalChange(1));

        Assert.False(board.Apply(import));
        Assert.Equal(2, board.Rows["Gaul"]["Gold"].Value);
    }

    [Fact]
    public async Task A_power_failure_during_an_export_does_not_prevent_the_next_start()
    {
        await AddGoldToClusterAsync(1);
        foreach (var seed in TestSeed.GetSeeds(0, 60))
        {
            var (disk, random) = (new MemoryDisk(), new SeededRandom(seed));
            using (var directory = new ScoreDirectory(disk))
            {
                var exporter = await ScoreFileSynchronizer.CreateAndImportChangesAsync(
                    directory,
                    _scoreboardReplica,
                    TestCancellationToken
                );
                exporter.ExportChangedRows();
                var operationsPerExport = (int)disk.MutatingOperationCount;
                await AddGoldToClusterAsync(1);
                disk.InjectFailureUntilRestart(random.Next(operationsPerExport));
                Assert.ThrowsAny<IOException>(exporter.ExportChangedRows);
                disk.SimulatePowerLoss(random);
            }

            await AddGoldToClusterAsync(1);
            var expected = GoldMedalCountInCluster;
            var error = await Record.ExceptionAsync(() => ImportAndExportScoreFilesAsync(disk));
            Assert.True(error is null, $"Seed {seed}: {error?.Message}");
            Assert.Equal((seed, expected, expected), (seed, GoldMedalCountInCluster, ReadGoldMedalCountFromFile(disk)));
        }
    }

    [Fact]
    public async Task A_running_export_writes_each_change()
    {
        using var folder = new TemporaryFolder();
        using var directory = ScoreDirectory.CreateAndLock(folder.Path);
        using var stop = new CancellationTokenSource();
        var running = (
            await ScoreFileSynchronizer.CreateAndImportChangesAsync(
                directory,
                _scoreboardReplica,
                TestCancellationToken
            )
        ).RunExportLoopAsync(stop.Token);

        await AddGoldToClusterAsync(1);

        await Eventually.TrueAsync("the medal is in the file", () =>
            directory.ReadFile(GaulMedalFileName)
            == """[{"Bronze":0,"Silver":0,"Gold":1},{"Bronze":0,"Silver":0,"Gold":"5.0"}]"""
        );
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
    }

    [Fact]
    public async Task Invalid_file_is_rejected_with_its_name_in_the_error()
    {
        _memoryDisk.SetFileContent(GaulMedalFileName, Encoding.UTF8.GetBytes("{bad"));
        var error = await Assert.ThrowsAsync<CommandException>(() => ImportAndExportScoreFilesAsync(_memoryDisk));
        Assert.Contains($"{GaulMedalFileName} is invalid", error.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// Creates a change to the gold medal count. Every change has the same timestamp, because synchronization must not
    /// rely on clocks to compare scores.
    /// </summary>
    private static ScoreChange CreateGoldMedalChange(int count) =>
        new("Gaul", new Dictionary<string, ScoreCell> { ["Gold"] = new(count, "5.0") }, ScoreChangeKind.Add);

    private static long ReadGoldMedalCountFromFile(IDisk disk)
    {
        using var directory = new ScoreDirectory(disk);
        return directory.LoadRow(ScoreFile.All.Single(file => file.FileName == GaulMedalFileName))!["Gold"].Value;
    }

    private Task<bool> AddGoldToClusterAsync(int count) =>
        _scoreboardReplica.SubmitAsync(CreateGoldMedalChange(count), TestCancellationToken);

    private async Task AddGoldToFileStoreAsync(int count)
    {
        using var directory = new ScoreDirectory(_memoryDisk);
        await new FileScoreStore(directory, TimeProvider.System).WriteAsync(CreateGoldMedalChange(count));
    }

    private async Task ImportAndExportScoreFilesAsync(IDisk disk)
    {
        using var directory = new ScoreDirectory(disk);
        var exporter = await ScoreFileSynchronizer.CreateAndImportChangesAsync(
            directory,
            _scoreboardReplica,
            TestCancellationToken
        );
        exporter.ExportChangedRows();
    }
}
