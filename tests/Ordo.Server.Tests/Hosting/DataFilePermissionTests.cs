namespace Ordo.Server.Tests.Hosting;

public sealed class DataFilePermissionTests
{
    private const UnixFileMode OwnerReadWrite = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode WorldReadable = OwnerReadWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    [Fact]
    public async Task Only_the_owner_can_access_the_files_of_a_member()
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("Windows has no Unix file modes.");
            return;
        }

        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        await cluster.CreateApiClient(1).PostAsync("/v1/sequences/a/next");
        await cluster.StopMemberAsync(1);

        var files = Directory.GetFiles(cluster.MemberConfigEntries[0].Data);
        Assert.NotEmpty(files);
        foreach (var file in files)
        {
            Assert.Equal((file, OwnerReadWrite), (file, File.GetUnixFileMode(file)));
        }

        Assert.Equal(
            OwnerReadWrite | UnixFileMode.UserExecute,
            File.GetUnixFileMode(cluster.MemberConfigEntries[0].Data)
        );
    }

    [Fact]
    public async Task Startup_restricts_existing_data_files_but_not_unrelated_files()
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("Windows has no Unix file modes.");
            return;
        }

        await using var cluster = new TestCluster(1);
        await cluster.StartMemberAsync(1);
        await cluster.CreateApiClient(1).PostAsync("/v1/sequences/a/next");
        await cluster.StopMemberAsync(1);
        var unrelatedFile = Path.Combine(cluster.MemberConfigEntries[0].Data, "notes.txt");
        File.WriteAllText(unrelatedFile, "");
        foreach (var file in Directory.GetFiles(cluster.MemberConfigEntries[0].Data))
        {
            File.SetUnixFileMode(file, WorldReadable);
        }

        await cluster.StartMemberAsync(1);
        await cluster.StopMemberAsync(1);

        foreach (var file in Directory.GetFiles(cluster.MemberConfigEntries[0].Data))
        {
            Assert.Equal(
                (file, file == unrelatedFile ? WorldReadable : OwnerReadWrite),
                (file, File.GetUnixFileMode(file))
            );
        }
    }
}
