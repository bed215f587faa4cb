using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Ordo.EndToEnd.Tests.Clusters;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.EndToEnd.Tests;

/// <summary>
/// A cluster is saved while it serves, and another one begins from what was saved: no number is given twice.
/// </summary>
public sealed class BackupTests
{
    [Fact]
    public async Task What_was_given_since_the_backup_is_not_given_again()
    {
        await using var cluster = await UpCluster.StartAsync();
        await cluster.PrintedAsync("next", "invoices", "--count", "10");
        await cluster.PrintedAsync("next", "tickets", "--key", "k");
        await cluster.PrintedAsync("topic", "publish", "news", "hello");
        Assert.StartsWith(
            "wrote ordo.backup, ",
            Assert.Single(await cluster.PrintedAsync("backup", "ordo.backup")),
            StringComparison.Ordinal
        );
        await cluster.PrintedAsync("next", "invoices", "--count", "5");

        Directory.CreateDirectory(Path.Combine(cluster.Folder, "restored", "lost+found")); // As on a new ext4 volume.
        var restored = await RestoreAsync(cluster.Folder, "restore", "ordo.backup");
        await using var up = RunningProgram.Ordo(cluster.Folder, "up", "--data", "restored", "--json");
        await up.LineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));
        (await OrdoAsync("next", "invoices")).SaysOnly(
            1,
            "restored from a backup",
            "which keys were used",
            "ordo seq release --above invoices=ID"
        );
        (await OrdoAsync("next", "new")).SaysOnly(1, "restored from a backup");
        Assert.Equal(["1"], (await OrdoAsync("next", "tickets", "--key", "k")).Succeeded()); // The backup knows the key.

        await File.WriteAllTextAsync(
            Path.Combine(cluster.Folder, "last"),
            "# from the books\ninvoices 15\n\nnew=7\n",
            TestContext.Current.CancellationToken
        );
        Assert.Equal(
            ["invoices goes on", "new did not exist and was created with start 1, step 1 and no format"],
            (await OrdoAsync("seq", "release", "--above", "last")).Succeeded().Select(line => line.Split(';')[0])
        );
        Assert.Equal(["16"], (await OrdoAsync("next", "invoices")).Succeeded());
        Assert.Equal(["8"], (await OrdoAsync("next", "new")).Succeeded());
        Assert.Contains(
            "'new' is already past 3",
            Assert.Single((await OrdoAsync("seq", "release", "--above", "new=3")).Errors),
            StringComparison.Ordinal
        );
        (await OrdoAsync("next", "tickets")).SaysOnly(1, "restored from a backup");
        Assert.StartsWith(
            "all sequences of the backup go on",
            Assert.Single((await OrdoAsync("seq", "release", "--advance", "100")).Succeeded()),
            StringComparison.Ordinal
        );
        Assert.Equal(["102"], (await OrdoAsync("next", "tickets")).Succeeded());
        (await OrdoAsync("next", "newer")).SaysOnly(1, "--allow-new-names");
        (await OrdoAsync("seq", "release", "--allow-new-names")).Succeeded();
        Assert.Equal(["1"], (await OrdoAsync("next", "newer")).Succeeded());
        Assert.Equal(["1\thello"], (await OrdoAsync("topic", "read", "news")).Succeeded());

        Task<Finished> OrdoAsync(params string[] arguments) =>
            RunningProgram.RunOrdoAsync(cluster.Folder, [.. arguments, "--server", restored]);
    }

    [Fact]
    public async Task When_two_of_three_are_lost_for_good_the_third_is_enough_for_a_new_cluster()
    {
        await using var cluster = await ServedCluster.StartAsync(3);
        for (var id = 1; id <= 3; id++)
        {
            Assert.Equal(id, (await cluster.Member(id).NextAsync("invoices")).First);
        }

        var left = await cluster.LeaderAsync();
        (
            await RunningProgram.RunOrdoAsync(
                cluster.Folder,
                "cluster",
                "recover",
                $"member-{left}",
                "--data",
                "restored"
            )
        ).SaysOnly(1, "Nothing was restored", "in use");
        foreach (var member in cluster.Members)
        {
            await cluster.KillAsync(member.Id);
        }

        var restored = await RestoreAsync(cluster.Folder, "cluster recover", $"member-{left}", "--advance", "1000");
        await using var up = RunningProgram.Ordo(cluster.Folder, "up", "--data", "restored", "--json");
        await up.LineAsync(line => line.Contains("\"ready\"", StringComparison.Ordinal));
        Assert.Equal(
            ["1004"],
            (await RunningProgram.RunOrdoAsync(cluster.Folder, "next", "invoices", "--server", restored)).Succeeded()
        );
    }

    [Fact]
    public async Task Members_on_machines_of_their_own_begin_with_the_one_that_was_restored()
    {
        await using var cluster = await ServedCluster.StartAsync(3);
        Assert.Equal(1, (await cluster.Member(1).NextAsync("invoices")).First);
        (
            await RunningProgram.RunOrdoAsync(
                cluster.Folder,
                "backup",
                "kept/",
                "--keep",
                "1",
                "--server",
                cluster.Member(2).Address
            )
        ).Succeeded();
        foreach (var member in cluster.Members)
        {
            await cluster.KillAsync(member.Id);
            Directory.Delete(cluster.DataOf(member.Id), recursive: true);
        }

        var backup = Assert.Single(Directory.GetFiles(Path.Combine(cluster.Folder, "kept")));
        (
            await RunningProgram.RunOrdoAsync(
                cluster.Folder,
                "restore",
                backup,
                "--config",
                "ordo.json",
                "--member",
                "2",
                "--data",
                "member-2",
                "--above",
                "invoices=70"
            )
        ).Succeeded();
        foreach (var id in new[] { 2, 1, 3 })
        {
            cluster.StartMember(id);
        }

        await cluster.ReadyAsync();
        Assert.Equal(71, (await cluster.Member(1).NextAsync("invoices")).First);
    }

    [Fact]
    public async Task What_is_no_backup_and_a_folder_in_use_are_one_line_and_nothing_changes()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("next", "invoices");
        await cluster.PrintedAsync("backup", "ordo.backup");
        var file = Path.Combine(cluster.Folder, "ordo.backup");
        var whole = await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken);
        await File.WriteAllBytesAsync(
            Path.Combine(cluster.Folder, "cut"),
            whole[..^9],
            TestContext.Current.CancellationToken
        );
        await File.WriteAllTextAsync(
            Path.Combine(cluster.Folder, "foreign"),
            "hello",
            TestContext.Current.CancellationToken
        );
        (await RestoreAsync("cut", "new")).SaysOnly(1, "cut off or damaged");
        (await RestoreAsync("foreign", "new")).SaysOnly(1, "no backup of an Ordo cluster");
        (await RestoreAsync("missing", "new")).SaysOnly(1, "missing");
        (await RestoreAsync("ordo.backup", "new", "--above", "invoices")).SaysOnly(
            2,
            "--above must be NAME=ID or a file"
        );
        (await RestoreAsync("ordo.backup", "new", "--above", "invoices=1", "--above", "invoices=2")).SaysOnly(
            2,
            "'invoices' twice"
        );
        (await RestoreAsync("ordo.backup", "new", "--as-is", "--advance", "2")).SaysOnly(2, "not both");
        Assert.False(Directory.Exists(Path.Combine(cluster.Folder, "new")));
        (await RestoreAsync("ordo.backup", "ordo-data")).SaysOnly(1, "'ordo-data' is in use");
        (await cluster.OrdoAsync("seq", "release")).SaysOnly(2, "--above NAME=ID, --advance N or --as-is");
        (await cluster.OrdoAsync("backup", "ordo.backup", "--keep", "3")).SaysOnly(2, "want a directory");
        (
            await RunningProgram.RunOrdoAsync(cluster.Folder, "backup", "ordo.backup", "--server", $"{FreePorts.Tcp()}")
        ).SaysOnly(1, "No member gave a backup");
        Assert.Equal(whole, await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken));
        Assert.Equal(["2"], await cluster.PrintedAsync("next", "invoices"));

        Task<Finished> RestoreAsync(string from, string to, params string[] more) =>
            RunningProgram.RunOrdoAsync(cluster.Folder, ["restore", from, "--data", to, .. more]);
    }

    [Fact]
    public async Task A_release_says_whether_it_created_a_sequence()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("next", "gone");
        await cluster.PrintedAsync("seq", "rm", "gone", "--yes");
        var lines = await cluster.PrintedAsync("seq", "release", "--above", "gone=1", "--above", "new=6");
        Assert.StartsWith("gone stays removed", lines[0], StringComparison.Ordinal);
        Assert.Contains("step 1 and no format; its next ID is 7", lines[1], StringComparison.Ordinal);

        await cluster.PrintedAsync("backup", "ordo.backup");
        string[] restore = ["restore", "ordo.backup", "--data", "restored", "--above", "later=6"];
        Assert.Contains((await RunningProgram.RunOrdoAsync(cluster.Folder, restore)).Succeeded(), line =>
            line.StartsWith("later did not exist and was created", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_restore_lists_the_users_and_drops_them_on_request()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("next", "invoices");
        await cluster.PrintedAsync("backup", "open.backup");
        Assert.Contains(await RestoreAsync("open.backup", "open"), line =>
            line.Contains("open to everyone", StringComparison.Ordinal)
        );

        var (_, state) = Read("open.backup");
        AccessRule[] admin = [new(Right.Admin, "")];
        RestoredCluster.ChangeUsers(
            state,
            [new("boss", default, admin), new("fired", default, admin)],
            DateTimeOffset.UtcNow
        );
        await using (var file = File.Create(Path.Combine(cluster.Folder, "users.backup")))
        {
            BackupFile.Write(Guid.NewGuid(), state.Capture(), file.Write);
        }

        var report = await RestoreAsync("users.backup", "all");
        Assert.Contains("  fired: admin ''", report);
        Assert.Contains("  invoices", report);
        Assert.Contains(report, line => line.Contains("voided", StringComparison.Ordinal));

        await RestoreAsync("users.backup", "one", "--drop-user", "fired");
        Assert.Equal("boss", Assert.Single(UsersIn("one")).Name);

        report = await RestoreAsync("users.backup", "none", "--drop-all-users");
        var token = report.SkipWhile(line => !line.Contains("shown only once", StringComparison.Ordinal)).ElementAt(1);
        var newAdmin = Assert.Single(UsersIn("none"));
        Assert.True(newAdmin.IsAdmin);
        Assert.Equal(SHA256.HashData(Encoding.UTF8.GetBytes(token.Trim())), newAdmin.Digest.ToArray());

        (await RunAsync("users.backup", "failed", "--drop-user", "fired", "--drop-user", "boss")).SaysOnly(
            1,
            "No admin"
        );
        Assert.Contains(await RestoreAsync("users.backup", "typo", "--drop-user", "typo"), line =>
            line.Contains("no user 'typo'", StringComparison.Ordinal)
        );

        (Guid, OrdoState) Read(string name)
        {
            using var file = File.OpenRead(Path.Combine(cluster.Folder, name));
            return BackupFile.Read(file);
        }

        IReadOnlyList<AccessUser> UsersIn(string data) =>
            MemberDirectory.Recover(Path.Combine(cluster.Folder, data, "member-1")).State.Access.Users;

        Task<Finished> RunAsync(string from, string to, params string[] more) =>
            RunningProgram.RunOrdoAsync(cluster.Folder, ["restore", from, "--data", to, .. more]);

        async Task<IReadOnlyList<string>> RestoreAsync(string from, string to, params string[] more) =>
            (await RunAsync(from, to, more)).Succeeded();
    }

    [Fact]
    public async Task No_cluster_starts_in_an_interrupted_restore_until_it_is_repeated()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("next", "invoices");
        await cluster.PrintedAsync("backup", "ordo.backup");

        // This is what a restore leaves behind when it is killed while it reads the backup.
        var first = Path.Combine(cluster.Folder, "restored", "member-1");
        PendingRestore.Begin(PosixDisk.CreateDirectory(first), first).Dispose();
        string[] up = ["up", "--data", "restored", "--base-port", $"{MemberPorts.Base(3)}"];
        (await RunningProgram.RunOrdoAsync(cluster.Folder, up)).SaysOnly(1, "did not finish");

        // A repetition that fails must not remove the marker.
        (await RunningProgram.RunOrdoAsync(cluster.Folder, "restore", "missing", "--data", "restored")).SaysOnly(
            1,
            "missing"
        );
        Assert.True(PendingRestore.ExistsIn(first));

        await RestoreAsync(cluster.Folder, "restore", "ordo.backup");
        Assert.True(MemberDirectory.Recover(first).State.Sequences.TryGet("invoices", out _));
    }

    [Fact]
    public async Task A_schedule_keeps_as_many_backups_as_it_is_told()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await using var backup = RunningProgram.Start(
            cluster.Folder,
            Repository.Ordo,
            ["backup", "kept/", "--every", "1s", "--keep", "2"],
            cluster.Environment
        );
        for (var taken = 0; taken < 3; taken++)
        {
            await backup.NextAsync(line => line.StartsWith("wrote kept/ordo-", StringComparison.Ordinal));
        }

        Assert.Equal(0, await backup.StopAsync());
        var written = backup.Output.Select(line => line.Split(' ')[1].TrimEnd(',')).ToList();
        Assert.Equal(
            written.TakeLast(2),
            Directory
                .GetFiles(Path.Combine(cluster.Folder, "kept"))
                .Select(file => Path.GetRelativePath(cluster.Folder, file))
                .Order(StringComparer.Ordinal)
        );
    }

    /// <summary>
    /// Makes a new cluster of three members in the folder <c>restored</c>, and gives the address of one.
    /// </summary>
    private static async Task<string> RestoreAsync(string folder, string verb, params string[] arguments)
    {
        var port = MemberPorts.Base(3);
        string[] target = ["--data", "restored", "--base-port", port.ToString(CultureInfo.InvariantCulture)];
        (await RunningProgram.RunOrdoAsync(folder, [.. verb.Split(' '), .. arguments, .. target])).Succeeded();
        return $"127.0.0.1:{port + 20}";
    }
}
