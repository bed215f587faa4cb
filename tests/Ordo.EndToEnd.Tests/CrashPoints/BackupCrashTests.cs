using Ordo.Replication;

namespace Ordo.EndToEnd.Tests.CrashPoints;

/// <summary>Kills <c>ordo backup</c> at each crash point of an incremental backup and its pruning.</summary>
[Part(TestPart.CrashPoints, TestTier.Integration)]
[Kind(TestKind.Exclusive)]
public sealed class BackupCrashTests
{
    [Fact]
    public async Task Interrupted_backup_or_pruning_damages_no_backup()
    {
        var executable =
            TestRun.Tier == TestTier.All ? await NativeBuild.GetExecutablePathAsync() : Repository.OrdoExecutablePath;
        await using var cluster = await OrdoServeCluster.StartAsync(1, prepare: created =>
            created.ExecutablePath = executable
        );
        var member = cluster.GetMemberClient(1);
        for (var id = 1; id <= 3; id++)
        {
            (await cluster.RunOrdoAsync(["backup", "template/", "--server", member.ApiAddress])).AssertSuccess();
            await member.NextIdsAsync("tickets", $"key-{id}");
        }

        var directory = cluster.GetPath("backups");
        string[] backup = ["backup", "backups/", "--keep", "2", "--server", member.ApiAddress];
        await CrashPointExplorer.ExploreAsync("backup", "unlink backups/files/", async run =>
        {
            await TestChildProcess.RunCheckedAsync("cp", "-r", cluster.GetPath("template"), directory);
            await run.CrashCommandAsync(cluster, backup);
            Assert.Single(Directory.GetFiles(directory, "00000003-*.manifest"));
            foreach (var manifest in Directory.GetFiles(directory, "*.manifest"))
            {
                (await cluster.RunOrdoAsync(["backup", "verify", manifest])).AssertSuccess();
            }

            // The next backup deletes everything that the crash has left.
            (await cluster.RunOrdoAsync([.. backup, "--verify"])).AssertSuccess();
            Assert.Empty(Directory.GetFiles(directory, "*.partial"));
            Assert.Equal(
                Directory.GetFiles(directory, "*.manifest").SelectMany(ListFiles).Distinct().Order(),
                new DirectoryInfo(cluster.GetPath("backups/files")).GetFiles().Select(file => file.Name).Order()
            );
            Directory.Delete(directory, recursive: true);
        });
    }

    private static IEnumerable<string> ListFiles(string manifestPath)
    {
        using var input = File.OpenRead(manifestPath);
        return BackupManifest.Read(input).Snapshot.Files.Select(BackupManifest.GetFileName);
    }
}
