using System.Runtime.Versioning;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the Unix permissions of the files to which CLI commands export a cluster's data.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class ExportedFileModeTests
{
    private const UnixFileMode OwnerReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    [Fact]
    public async Task Only_the_owner_can_access_archives_and_backups()
    {
        await using var cluster = await OrdoUpCluster.StartAsync(members: 1);
        await cluster.RunOrdoAndGetOutputAsync("seq", "create", "invoices", "--format", "INV-{id}");
        await cluster.RunOrdoAndGetOutputAsync("next", "invoices", "--date", "2026-06-01");
        File.WriteAllText(GetPath("again.backup"), "An older backup with the default mode.");

        await cluster.RunOrdoAndGetOutputAsync("seq", "register", "invoices", "--archive", "archive.csv");
        await cluster.RunOrdoAndGetOutputAsync("backup", "again.backup");
        await cluster.RunOrdoAndGetOutputAsync("backup", "backups/first.backup");

        Assert.Equal(OwnerReadWrite, File.GetUnixFileMode(GetPath("archive.csv")));
        Assert.Equal(OwnerReadWrite, File.GetUnixFileMode(GetPath("again.backup")));
        Assert.Equal(OwnerReadWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(GetPath("backups")));

        string GetPath(string name) => Path.Combine(cluster.WorkingDirectory, name);
    }
}
