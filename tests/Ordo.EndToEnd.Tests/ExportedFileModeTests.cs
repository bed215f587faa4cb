using System.Runtime.Versioning;

namespace Ordo.EndToEnd.Tests;

/// <summary>Tests the Unix permissions of the files to which CLI commands export a cluster's data.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class ExportedFileModeTests(SharedMember shared)
{
    private const UnixFileMode OwnerReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    [Fact]
    public async Task Only_the_owner_can_access_backups()
    {
        var cluster = await shared.GetClusterAsync();
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder["again.backup"], "An older backup with the default mode.");

        await cluster.RunOrdoAndGetOutputAsync("backup", folder["again.backup"]);
        await cluster.RunOrdoAndGetOutputAsync("backup", folder["backups/first.backup"]);

        Assert.Equal(OwnerReadWrite, File.GetUnixFileMode(folder["again.backup"]));
        Assert.Equal(OwnerReadWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(folder["backups"]));
    }
}
