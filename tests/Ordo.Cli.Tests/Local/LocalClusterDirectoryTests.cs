using System.Net;
using System.Net.Sockets;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Cli.Tests.Local;

/// <summary>Tests how the directory of a local cluster is created and reused.</summary>
public sealed class LocalClusterDirectoryTests : IDisposable
{
    private readonly string _temporaryRootPath = Directory.CreateTempSubdirectory("ordo-folder-").FullName;
    private readonly int _freeBasePort = ClusterPorts.FindFreeBasePort(3);

    private string DataPath => Path.Combine(_temporaryRootPath, "data");

    public void Dispose() => Directory.Delete(_temporaryRootPath, recursive: true);

    [Fact]
    public void Members_divide_the_default_disk_budget()
    {
        using var directory = LocalClusterDirectory.OpenOrCreate(DataPath, members: 3, _freeBasePort);

        var options = directory.LoadMemberOptions(directory.ClusterFile.Members[0]);

        Assert.Equal(new DriveInfo(DataPath).TotalSize / 12, options.DiskBytes);
    }

    [Fact]
    public void Port_in_use_leaves_no_directory_behind()
    {
        using var listener = new TcpListener(IPAddress.Loopback, _freeBasePort + 10);
        listener.Start();
        Assert.Contains("is taken", AssertOpenFails(3, _freeBasePort).Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(DataPath));
    }

    [Fact]
    public void Directory_of_a_cluster_rejects_different_settings()
    {
        OpenDirectory(3, _freeBasePort).Dispose();
        Assert.Equal(CommandException.UsageExitCode, AssertOpenFails(2, _freeBasePort).ExitCode);
        Assert.Equal(CommandException.UsageExitCode, AssertOpenFails(3, _freeBasePort + 1).ExitCode);
        using var reopened = OpenDirectory(null, null);
        Assert.Equal(3, reopened.ClusterFile.Members.Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Nothing_is_created_beside_the_last_directory_of_a_cluster(int members)
    {
        var survivor = Path.Combine(DataPath, "member-3");
        DataDirectories.InitializeCluster(new Dictionary<int, string> { [3] = survivor });
        using (var member = DataDirectories.Open(PosixDisk.CreateDirectory(survivor), survivor, new MemberId(3)))
        {
            member.UpdateIdentity(member.Identity with { HasEverStarted = true });
        }

        Assert.Contains("started before", AssertOpenFails(members, _freeBasePort).Message, StringComparison.Ordinal);
        Assert.Equal([survivor], Directory.GetDirectories(DataPath));
    }

    [Fact]
    public void File_at_the_data_path_is_reported_with_a_hint()
    {
        File.WriteAllText(DataPath, "a page");
        Assert.Contains(
            "Set --data to a writable directory",
            AssertOpenFails(3, _freeBasePort).Message,
            StringComparison.Ordinal
        );
    }

    private LocalClusterDirectory OpenDirectory(int? members, int? basePort) =>
        LocalClusterDirectory.OpenOrCreate(DataPath, members, basePort);

    private CommandException AssertOpenFails(int? members, int? basePort) =>
        Assert.Throws<CommandException>(() => OpenDirectory(members, basePort));
}
