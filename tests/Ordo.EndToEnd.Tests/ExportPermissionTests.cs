using System.Runtime.Versioning;
using Ordo.EndToEnd.Tests.Clusters;

namespace Ordo.EndToEnd.Tests;

/// <summary>The modes of the files that commands write with a cluster's data.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class ExportPermissionTests
{
    private const UnixFileMode ReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    [Fact]
    public async Task Only_the_owner_can_access_archives_and_backups()
    {
        await using var cluster = await UpCluster.StartAsync(members: 1);
        await cluster.PrintedAsync("seq", "create", "invoices", "--format", "INV-{id}");
        await cluster.PrintedAsync("next", "invoices", "--date", "2026-06-01");
        File.WriteAllText(PathOf("again.backup.partial"), "A leftover with the default mode.");

        await cluster.PrintedAsync("seq", "register", "invoices", "--archive", "archive.csv");
        await cluster.PrintedAsync("backup", "again.backup");
        await cluster.PrintedAsync("backup", "backups/first.backup");

        Assert.Equal(ReadWrite, File.GetUnixFileMode(PathOf("archive.csv")));
        Assert.Equal(ReadWrite, File.GetUnixFileMode(PathOf("again.backup")));
        Assert.Equal(ReadWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(PathOf("backups")));

        string PathOf(string name) => Path.Combine(cluster.Folder, name);
    }
}
