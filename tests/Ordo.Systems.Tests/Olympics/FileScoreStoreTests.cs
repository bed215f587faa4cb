using System.Text;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Storage;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Olympics.Scores;

namespace Ordo.Systems.Tests.Olympics;

public sealed class FileScoreStoreTests
{
    private readonly MemoryDisk _memoryDisk = new();

    [Fact]
    public async Task Update_is_written_to_its_file_before_it_is_acknowledged()
    {
        using var directory = new ScoreDirectory(_memoryDisk);
        var store = OpenStore(directory);
        await store.WriteAsync(CreateGoldMedalChange("Gaul"));

        Assert.Equal(["Gaul_medal.json"], _memoryDisk.ListFiles().Where(name => name != StorageLock.FileName));
        Assert.Equal(
            """[{"Bronze":0,"Silver":0,"Gold":1},{"Bronze":0,"Silver":0,"Gold":"5.000000"}]""",
            Encoding.UTF8.GetString(_memoryDisk.ReadAllBytes("Gaul_medal.json"))
        );
    }

    [Fact]
    public async Task Concurrent_increments_are_all_counted_and_loaded_at_the_next_start()
    {
        using (var directory = new ScoreDirectory(_memoryDisk))
        {
            var store = OpenStore(directory);
            await Task.WhenAll(
                Enumerable.Range(0, 1000).Select(_ => Task.Run(() => store.WriteAsync(CreateGoldMedalChange("Gaul"))))
            );
            Assert.Equal(1000, await GetGoldMedalCountAsync(store, "Gaul"));
        }

        using var reopened = new ScoreDirectory(_memoryDisk);
        var restarted = OpenStore(reopened);
        Assert.Equal(1000, await GetGoldMedalCountAsync(restarted, "Gaul"));
        Assert.Equal(1000, (await restarted.ReadScoreboardAsync()).Rows["Gaul"]["Gold"].Value);
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task A_power_failure_at_any_point_loses_no_acknowledged_update()
    {
        foreach (var seed in TestSeed.GetSeeds(0, 200))
        {
            var (disk, random) = (new MemoryDisk(), new SeededRandom(seed));
            var acknowledged = 0;
            using (var directory = new ScoreDirectory(disk))
            {
                var store = OpenStore(directory);
                disk.InjectFailureUntilRestart(random.Next(20));
                await Assert.ThrowsAsync<RequestFailedException>(async () =>
                {
                    for (; acknowledged < 100; acknowledged++)
                    {
                        await store.WriteAsync(CreateGoldMedalChange("Gaul"));
                    }
                });
                Assert.Equal(acknowledged, await GetGoldMedalCountAsync(store, "Gaul"));
                disk.SimulatePowerLoss(random);
            }

            using var reopened = new ScoreDirectory(disk);
            var restarted = OpenStore(reopened);
            var recovered = await GetGoldMedalCountAsync(restarted, "Gaul");
            Assert.True(recovered - acknowledged is 0 or 1, $"Seed {seed}: found {recovered} of {acknowledged}.");
            await restarted.WriteAsync(CreateGoldMedalChange("Gaul"));
        }
    }

    [Fact]
    public async Task A_slow_write_delays_neither_reads_nor_writes_to_other_files()
    {
        var disk = new RenamePausingDisk(_memoryDisk, "Gaul_medal.json");
        using var directory = new ScoreDirectory(disk);
        var store = OpenStore(directory);
        var slowWrite = store.WriteAsync(CreateGoldMedalChange("Gaul"));
        await disk.RenamePausedSignal.Task;

        await store.WriteAsync(CreateGoldMedalChange("Rome"));
        Assert.Equal(
            (0, 1),
            (await GetGoldMedalCountAsync(store, "Gaul"), await GetGoldMedalCountAsync(store, "Rome"))
        );
        Assert.False(slowWrite.IsCompleted);

        disk.ResumeRenameSignal.SetResult();
        await slowWrite;
        Assert.Equal(1, await GetGoldMedalCountAsync(store, "Gaul"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{bad")]
    [InlineData("[]")]
    [InlineData("[1,2]")]
    [InlineData("""[{"Gaul":"many","Rome":3},{"Gaul":0,"Rome":0}]""")]
    [InlineData("""[{"Gaul":-1,"Rome":3},{"Gaul":0,"Rome":0}]""")]
    [InlineData("""[{"Gaul":1,"Rome":3},{"Gaul":"yesterday","Rome":0}]""")]
    [InlineData("""[{"Gaul":1,"Gaul":3},{"Gaul":0,"Rome":0}]""")]
    public void Invalid_file_is_rejected_with_its_name_in_the_error(string content)
    {
        _memoryDisk.SetFileContent("Luge_score.json", Encoding.UTF8.GetBytes(content));
        using var directory = new ScoreDirectory(_memoryDisk);
        var error = Assert.Throws<CommandException>(() => OpenStore(directory));
        Assert.Contains("Luge_score.json", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_second_database_cannot_use_the_same_directory()
    {
        using var folder = new TemporaryFolder();
        using var first = ScoreDirectory.CreateAndLock(folder.Path);
        var error = Assert.Throws<CommandException>(() => ScoreDirectory.CreateAndLock(folder.Path));
        Assert.Contains("in use by another database", error.Message, StringComparison.Ordinal);
    }

    private static FileScoreStore OpenStore(ScoreDirectory directory) => new(directory);

    private static ScoreChange CreateGoldMedalChange(string team) =>
        new(team, new Dictionary<string, ScoreCell> { ["Gold"] = new(1, "5.000000") }, ScoreChangeKind.Add);

    private static async Task<long> GetGoldMedalCountAsync(FileScoreStore store, string team) =>
        (await store.ReadRowAsync(team))?["Gold"].Value ?? 0;

    /// <summary>Blocks the rename that replaces one file, until the test resumes it.</summary>
    private sealed class RenamePausingDisk(IDisk disk, string pausedFile) : IDisk
    {
        public TaskCompletionSource RenamePausedSignal { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource ResumeRenameSignal { get; } = new();

        public long FreeBytes => disk.FreeBytes;

        public void RenameFile(string from, string to)
        {
            if (to == pausedFile)
            {
                RenamePausedSignal.SetResult();
                ResumeRenameSignal.Task.Wait(Eventually.DefaultTimeout);
            }

            disk.RenameFile(from, to);
        }

        public long TotalBytes => disk.TotalBytes;

        public IReadOnlyList<string> ListFiles() => disk.ListFiles();

        public IDiskFile CreateFile(string name) => disk.CreateFile(name);

        public IDiskFile OpenFile(string name, FileAccess access = FileAccess.ReadWrite) => disk.OpenFile(name, access);

        public void DeleteFile(string name) => disk.DeleteFile(name);

        public void QuarantineFile(string name, string folder) => disk.QuarantineFile(name, folder);

        public void FlushDirectory() => disk.FlushDirectory();

        public IDisposable? TryLockFile(string name) => disk.TryLockFile(name);
    }
}
