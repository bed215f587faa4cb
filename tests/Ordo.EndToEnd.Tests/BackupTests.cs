using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests that a cluster restored from an online backup does not issue any ID twice.</summary>
[Part(TestPart.Variants)]
public sealed class BackupTests
{
    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Restored_cluster_does_not_reissue_IDs_issued_after_the_backup()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("next", "invoices", "--count", "10");
        await cluster.RunOrdoAndGetOutputAsync("next", "tickets", "--key", "k");
        await cluster.RunOrdoAndGetOutputAsync("topic", "publish", "news", "hello");
        Assert.StartsWith(
            "wrote ordo.backup, ",
            Assert.Single(await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup")),
            StringComparison.Ordinal
        );
        await cluster.RunOrdoAndGetOutputAsync("next", "invoices", "--count", "5");

        // A new ext4 volume contains a lost+found directory, so the restore must still treat the target as empty.
        Directory.CreateDirectory(Path.Combine(cluster.WorkingDirectory, "restored", "lost+found"));
        var restoredAddress = await RestoreClusterAndGetAddressAsync(
            cluster.WorkingDirectory,
            "restore",
            "ordo.backup"
        );
        await using var up = TestChildProcess.StartOrdo(cluster.WorkingDirectory, "up", "--data", "restored", "--json");
        await up.WaitForOutputLineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));
        (await RunOnRestoredAsync("next", "invoices")).AssertFailedWithOneErrorLine(
            ExitCodes.Rejected,
            "suspended",
            "ordo seq resume"
        );
        (await RunOnRestoredAsync("next", "new")).AssertFailedWithOneErrorLine(ExitCodes.Rejected, "suspended");
        // The backup contains this idempotency key, so the restored cluster must return the original ID.
        Assert.Equal(["1"], (await RunOnRestoredAsync("next", "tickets", "--key", "k")).AssertSuccess());

        // The backup lacks the sequence "new". The others resume nevertheless.
        using var restored = new MemberHttpClient(2, restoredAddress);
        string[] used = ["sequence,number", "invoices,15", "invoices,9", "new,7"];
        Assert.Equal(1, (await restored.ResumeAsync(used, "--all", "--skip=100")).ExitCode);
        Assert.Equal(16, (await restored.NextIdsAsync("invoices")).FirstIssuedId);
        (await RunOnRestoredAsync("seq", "create", "new")).AssertSuccess();
        foreach (var name in new[] { "new", "newer" })
        {
            Assert.Contains("sequence-suspended", (await restored.NextIdsAsync(name)).Body, StringComparison.Ordinal);
        }

        (await restored.ResumeAsync(used, "--all", "--skip=100")).AssertSuccess();
        Assert.Equal(17, (await restored.NextIdsAsync("invoices")).FirstIssuedId);
        Assert.Equal(8, (await restored.NextIdsAsync("new")).FirstIssuedId);
        Assert.Equal(102, (await restored.NextIdsAsync("tickets")).FirstIssuedId);
        Assert.Equal(["1"], (await RunOnRestoredAsync("next", "newer")).AssertSuccess());

        // A backup has its messages only in the files of RocksDB.
        Assert.Equal(["1\thello"], (await RunOnRestoredAsync("topic", "read", "news")).AssertSuccess());

        Task<ProcessResult> RunOnRestoredAsync(params string[] arguments) =>
            TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, [.. arguments, "--server", restoredAddress]);
    }

    [Fact]
    public async Task Recovers_a_cluster_from_one_surviving_member_directory()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        for (var id = 1; id <= 3; id++)
        {
            Assert.Equal(id, (await cluster.GetMemberClient(id).NextIdsAsync("invoices")).FirstIssuedId);
        }

        // The backup causes a snapshot, so that the key is in the survivor's history files.
        var survivor = await cluster.WaitForLeaderIdAsync();
        var leader = cluster.GetMemberClient(survivor);
        const string KeyedRequest = "v1/sequences/tickets/next?idempotencyKey=k";
        await leader.SendAsync(HttpMethod.Post, KeyedRequest);
        await leader.SendAsync(HttpMethod.Get, "v1/cluster/backup");
        (
            await TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                "cluster",
                "recover",
                $"member-{survivor}",
                "--data",
                "restored"
            )
        ).AssertFailedWithOneErrorLine(1, "Nothing was restored", "in use");
        foreach (var member in cluster.MemberClients)
        {
            await cluster.KillMemberAsync(member.MemberId);
        }

        var restoredAddress = await RestoreClusterAndGetAddressAsync(
            cluster.WorkingDirectory,
            "cluster recover --accept-data-loss",
            $"member-{survivor}"
        );
        await using var up = TestChildProcess.StartOrdo(cluster.WorkingDirectory, "up", "--data", "restored", "--json");
        await up.WaitForOutputLineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));
        using var restored = new MemberHttpClient(2, restoredAddress);
        Assert.Contains("sequence-suspended", (await restored.NextIdsAsync("invoices")).Body, StringComparison.Ordinal);
        Assert.Equal(1, (await restored.SendAsync(HttpMethod.Post, KeyedRequest)).FirstIssuedId);

        // The survivor knows a higher ID than the file does.
        (await restored.ResumeAsync(["invoices,1"])).AssertSuccess();
        Assert.Equal(4, (await restored.NextIdsAsync("invoices")).FirstIssuedId);
    }

    [Fact]
    public async Task Separately_started_members_join_the_restored_member()
    {
        await using var cluster = await OrdoServeCluster.StartAsync(3);
        Assert.Equal(1, (await cluster.GetMemberClient(1).NextIdsAsync("invoices")).FirstIssuedId);
        (
            await TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                "backup",
                "kept/",
                "--keep",
                "1",
                "--server",
                cluster.GetMemberClient(2).ApiAddress
            )
        ).AssertSuccess();
        foreach (var member in cluster.MemberClients)
        {
            await cluster.KillMemberAsync(member.MemberId);
            Directory.Delete(cluster.GetDataDirectory(member.MemberId), recursive: true);
        }

        (
            await TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                "restore",
                "kept",
                "--config",
                "ordo.json",
                "--member",
                "2",
                "--data",
                "member-2"
            )
        ).AssertSuccess();
        cluster.StartMember(2);
        await cluster.WaitUntilReadyAsync(2);
        var alone = cluster.GetMemberClient(2);
        (await alone.ResumeAsync(["invoices,99"], "--dry-run")).AssertSuccess();
        var early = await alone.ResumeAsync(["invoices,99"], "--timeout=3s");
        Assert.Contains(early.ErrorLines, line => line.Contains("1, 3. Nothing was changed", StringComparison.Ordinal));
        (await alone.ResumeAsync(["invoices,60"], "--no-wait")).AssertSuccess();

        cluster.StartMember(1);
        cluster.StartMember(3);
        await cluster.WaitUntilReadyAsync();
        (await cluster.GetMemberClient(3).ResumeAsync(["invoices,70"])).AssertSuccess();
        Assert.Equal(71, (await cluster.GetMemberClient(1).NextIdsAsync("invoices")).FirstIssuedId);
    }

    [Fact]
    public async Task Invalid_backup_or_restore_reports_one_error_and_changes_nothing()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("next", "invoices");
        await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");
        var file = Path.Combine(cluster.WorkingDirectory, "ordo.backup");
        var backupBytes = await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken);
        var last = backupBytes.AsSpan().LastIndexOfAnyExcept((byte)0); // Only padding follows the last file.
        await File.WriteAllBytesAsync(
            Path.Combine(cluster.WorkingDirectory, "cut"),
            backupBytes[..last],
            TestContext.Current.CancellationToken
        );
        await File.WriteAllTextAsync(
            Path.Combine(cluster.WorkingDirectory, "foreign"),
            "hello",
            TestContext.Current.CancellationToken
        );
        (await RestoreAsync("cut", "new")).AssertFailedWithOneErrorLine(1, "truncated or corrupt");
        File.WriteAllBytes(
            Path.Combine(cluster.WorkingDirectory, "flipped"),
            [.. backupBytes[..last], (byte)(backupBytes[last] ^ 1), .. backupBytes[(last + 1)..]]
        );
        (await RestoreAsync("flipped", "new")).AssertFailedWithOneErrorLine(1, "truncated or corrupt");
        (await RestoreAsync("foreign", "new")).AssertFailedWithOneErrorLine(1, "not an Ordo backup");
        (await RestoreAsync("missing", "new")).AssertFailedWithOneErrorLine(1, "missing");
        Assert.False(Directory.Exists(Path.Combine(cluster.WorkingDirectory, "new")));
        (await RestoreAsync("ordo.backup", "ordo-data")).AssertFailedWithOneErrorLine(1, "'ordo-data' is in use");
        (await cluster.RunOrdoAsync("backup", "ordo.backup", "--keep", "3")).AssertFailedWithOneErrorLine(
            2,
            "require a directory"
        );
        (
            await TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                "backup",
                "ordo.backup",
                "--server",
                $"{TestPortAllocator.AllocateTcp()}"
            )
        ).AssertFailedWithOneErrorLine(ExitCodes.Unavailable, "The backup could not be downloaded");
        Assert.Equal(backupBytes, await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken));
        Assert.Equal(["2"], await cluster.RunOrdoAndGetOutputAsync("next", "invoices"));

        Task<ProcessResult> RestoreAsync(string backupFile, string dataDirectory) =>
            TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, "restore", backupFile, "--data", dataDirectory);
    }

    [Fact]
    public async Task Restore_shows_and_records_the_time_of_the_manifest()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", "invoices", "--format", "INV-{id}");
        var start = DateTimeOffset.UtcNow.AddMilliseconds(-1);
        await cluster.RunOrdoAndGetOutputAsync("backup", "backups/");
        var path = Directory.GetFiles(Path.Combine(cluster.WorkingDirectory, "backups"), "*.manifest").Single();
        var manifest = BackupManifest.Read(new MemoryStream(File.ReadAllBytes(path)));
        Assert.InRange(manifest.Time, start, DateTimeOffset.UtcNow);
        Assert.EndsWith($"-{manifest.Time:yyyyMMdd'T'HHmmss}Z.manifest", path, StringComparison.Ordinal);

        // Let the time differ from the cluster time, as it does on etcd after an outage.
        const string Time = "2099-02-03T04:05:06.789Z";
        manifest = manifest with { Time = DateTimeOffset.Parse(Time, CultureInfo.InvariantCulture) };
        File.WriteAllBytes(path, manifest.Encode());
        Assert.Contains($"taken at: {Time}", await cluster.RunOrdoAndGetOutputAsync("backup", "verify", "backups"));
        var port = MemberPorts.AllocateBasePort(1);
        string[] restore = ["restore", "backups", "--data=new", "--members=1", $"--base-port={port}", "--json"];
        var report = await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, restore);
        Assert.Contains(Time, string.Concat(report.AssertSuccess()), StringComparison.Ordinal);
        Assert.Contains("had at 2099-02-03 04:05:06 UTC.", report.ErrorLines[0], StringComparison.Ordinal);

        await using var up = TestChildProcess.StartOrdo(cluster.WorkingDirectory, "up", "--data", "new", "--json");
        await up.WaitForOutputLineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));
        using var restored = new MemberHttpClient(1, $"127.0.0.1:{port + 10}");
        (await restored.ResumeAsync(["invoices,INV-1"])).AssertSuccess();
        foreach (var route in new[] { "v1/audit", "v1/sequences/invoices/register" })
        {
            Assert.Contains(Time, (await restored.SendAsync(HttpMethod.Get, route)).Body, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Directory_with_two_clusters_is_listed_and_restored_only_by_a_manifest()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await using var drill = await OrdoUpCluster.StartAsync(members: 1);
        var directory = Path.Combine(cluster.WorkingDirectory, "backups/");
        await cluster.RunOrdoAndGetOutputAsync("backup", directory);
        await cluster.RunOrdoAndGetOutputAsync("backup", directory);
        await drill.RunOrdoAndGetOutputAsync("backup", directory);
        var newest = Directory.GetFiles(directory, "*.manifest").OrderDescending().Take(2).ToList();

        var refused = await RunAsync("restore", directory, "--data", "new");
        Assert.Equal(1, refused.ExitCode);
        Assert.Equal(newest, GetListedManifests(refused));
        Assert.False(Directory.Exists(Path.Combine(cluster.WorkingDirectory, "new")));
        (await RunAsync("restore", newest[1], "--data", "new")).AssertSuccess();

        var verified = await RunAsync("backup", "verify", directory);
        verified.AssertSuccess();
        Assert.Equal(newest, GetListedManifests(verified));

        File.WriteAllText(newest[0], "damaged");
        (await RunAsync("backup", "verify", directory)).AssertFailedWithOneErrorLine(1, newest[0], "is invalid");

        Task<ProcessResult> RunAsync(params string[] arguments) =>
            TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, arguments);

        static IEnumerable<string> GetListedManifests(ProcessResult result) =>
            result.ErrorLines.Select(line => line.Split(" UTC  ")).SelectMany(columns => columns.Skip(1));
    }

    [Fact]
    public async Task Damaged_history_fails_the_backup()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("next", "tickets", "--key", "k");
        await cluster.RunOrdoAndGetOutputAsync("backup", "intact.backup", "--verify");
        var table = Directory.GetFiles(cluster.WorkingDirectory, "*.sst", SearchOption.AllDirectories)[0];
        await using (var file = new FileStream(table, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            await file.WriteAsync("damage"u8.ToArray(), TestContext.Current.CancellationToken);
        }

        var result = await cluster.RunOrdoAsync("backup", "damaged.backup");

        result.AssertFailedWithOneErrorLine(ExitCodes.Unavailable, "damaged");
        Assert.Empty(Directory.GetFiles(cluster.WorkingDirectory, "damaged.*"));
    }

    [Fact]
    public async Task Restore_lists_users_and_drops_them_on_request()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("next", "invoices");
        await cluster.RunOrdoAndGetOutputAsync("backup", "open.backup");
        Assert.Contains(await RestoreAsync("open.backup", "open"), line =>
            line.Contains("open to everyone", StringComparison.Ordinal)
        );

        var bossToken = await cluster.RunOrdoAndGetOutputAsync("user", "create", "boss", "--admin", "");
        File.WriteAllLines(Path.Combine(cluster.WorkingDirectory, "token"), bossToken);
        await cluster.RunOrdoAndGetOutputAsync("user", "create", "fired", "--admin", "", "--token-file", "token");
        string[] rotate = ["user", "update", "fired", "--new-token", "--old-tokens=keep", "--token-file=token"];
        await cluster.RunOrdoAndGetOutputAsync(rotate);
        string[] identity = ["--issuer=https://login.example.com", "--audience=ordo", "--claim=sub", "--value=temp"];
        await cluster.RunOrdoAndGetOutputAsync(["user", "bind", "boss", .. identity, "--token-file=token"]);
        await cluster.RunOrdoAndGetOutputAsync("backup", "users.backup", "--token-file", "token");

        var report = await RestoreAsync("users.backup", "all");
        Assert.Equal(
            [
                "  boss with 1 token and any client certificates",
                "  boss with the identity (issuer https://login.example.com, audience ordo, claim sub, value temp)",
                "  fired with 2 tokens and any client certificates",
            ],
            report.Where(line => line.StartsWith(' '))
        );
        Assert.Contains(report, line => line.Contains("ordo seq resume", StringComparison.Ordinal));

        await RestoreAsync("users.backup", "one", "--drop-user", "fired");
        Assert.Equal("boss", Assert.Single(ReadUsers("one")).Name);

        report = await RestoreAsync("users.backup", "none", "--drop-all-users");
        var token = report.SkipWhile(line => !line.Contains("shown only once", StringComparison.Ordinal)).ElementAt(1);
        var newAdmin = Assert.Single(ReadUsers("none"));
        Assert.True(newAdmin.IsClusterAdmin);
        Assert.Equal(SHA256.HashData(Encoding.UTF8.GetBytes(token.Trim())), newAdmin.TokenHash.ToArray());

        (
            await RunRestoreAsync("users.backup", "failed", "--drop-user", "fired", "--drop-user", "boss")
        ).AssertFailedWithOneErrorLine(1, "No admin");
        Assert.Contains(await RestoreAsync("users.backup", "typo", "--drop-user", "typo"), line =>
            line.Contains("no user 'typo'", StringComparison.Ordinal)
        );

        IReadOnlyList<AccessUser> ReadUsers(string dataDirectory) =>
            ReadWorkingState(Path.Combine(cluster.WorkingDirectory, dataDirectory, "member-1")).AccessControl.Users;

        Task<ProcessResult> RunRestoreAsync(string backupFile, string dataDirectory, params string[] extraArguments) =>
            TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                ["restore", backupFile, "--data", dataDirectory, .. extraArguments]
            );

        async Task<IReadOnlyList<string>> RestoreAsync(
            string backupFile,
            string dataDirectory,
            params string[] extraArguments
        ) => (await RunRestoreAsync(backupFile, dataDirectory, extraArguments)).AssertSuccess();
    }

    [Fact]
    public async Task Restore_accepts_the_directory_of_a_stopped_member_only_if_it_has_no_cluster()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");

        // The original configuration names the directory of the running member, which a restore would refuse.
        var config = Path.Combine(cluster.WorkingDirectory, "ordo.json");
        File.Copy(Path.Combine(cluster.WorkingDirectory, "ordo-data/ordo.json"), config);
        var waiting = Path.Combine(cluster.WorkingDirectory, "waiting");
        using (DataDirectories.Open(PosixDisk.CreateDirectory(waiting), waiting, new MemberId(1)))
        {
            (await RestoreAsync(waiting)).AssertFailedWithOneErrorLine(1, "Stop it first");
        }

        (await RestoreAsync(waiting)).AssertSuccess();

        var initialized = Path.Combine(cluster.WorkingDirectory, "initialized");
        DataDirectories.InitializeCluster(new Dictionary<int, string> { [1] = initialized });
        (await RestoreAsync(initialized)).AssertFailedWithOneErrorLine(1, "already contains files");

        Task<ProcessResult> RestoreAsync(string directory) =>
            TestChildProcess.RunOrdoAsync(
                cluster.WorkingDirectory,
                ["restore", "ordo.backup", "--config", config, "--data", directory]
            );
    }

    [Fact]
    public async Task Interrupted_restore_blocks_startup_until_it_is_repeated()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("next", "invoices");
        await cluster.RunOrdoAndGetOutputAsync("backup", "ordo.backup");

        // Create the unfinished data directory that remains if a restore is killed while reading the backup.
        var firstMemberDirectory = Path.Combine(cluster.WorkingDirectory, "restored", "member-1");
        DataDirectories.BeginRestore(PosixDisk.CreateDirectory(firstMemberDirectory), firstMemberDirectory).Dispose();
        string[] upArguments = ["up", "--data", "restored", "--base-port", $"{MemberPorts.AllocateBasePort(3)}"];
        (await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, upArguments)).AssertFailedWithOneErrorLine(
            1,
            "did not finish"
        );

        // If a second restore attempt fails, it must not remove the marker that identifies the directory as
        // incompletely restored.
        (
            await TestChildProcess.RunOrdoAsync(cluster.WorkingDirectory, "restore", "missing", "--data", "restored")
        ).AssertFailedWithOneErrorLine(1, "missing");
        Assert.True(DataDirectories.HasPendingRestore(firstMemberDirectory));

        await RestoreClusterAndGetAddressAsync(cluster.WorkingDirectory, "restore", "ordo.backup");
        Assert.True(ReadWorkingState(firstMemberDirectory).Sequences.TryGet("invoices", out _));
    }

    private static OrdoState ReadWorkingState(string memberDirectory)
    {
        using var folder = new TemporaryFolder();
        using var import = new SnapshotImport(new PosixDisk(folder.Path), DataDirectories.OpenHistoryStore);
        return MemberRecovery.Read(new PosixDisk(memberDirectory), memberDirectory, import).State;
    }

    /// <summary>
    /// Restores a three-member cluster into the directory <c>restored</c> and returns one member's address.
    /// </summary>
    private static async Task<string> RestoreClusterAndGetAddressAsync(
        string folder,
        string command,
        params string[] arguments
    )
    {
        var port = MemberPorts.AllocateBasePort(3);
        string[] targetOptions = ["--data", "restored", "--base-port", port.ToString(CultureInfo.InvariantCulture)];
        (
            await TestChildProcess.RunOrdoAsync(folder, [.. command.Split(' '), .. arguments, .. targetOptions])
        ).AssertSuccess();
        return $"127.0.0.1:{port + 20}";
    }
}
