namespace Ordo.Server.Tests.Hosting;

public sealed class DataPermissionTests
{
    [Fact]
    public async Task Only_the_owner_can_access_the_files_of_a_member()
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("Windows has no Unix file modes.");
            return;
        }

        await using var cluster = new Cluster(1);
        await cluster.StartAsync(1);
        await cluster.Api(1).PostAsync("/v1/sequences/a/next");
        await cluster.StopAsync(1);

        var files = Directory.GetFiles(cluster.Members[0].Data);
        Assert.NotEmpty(files);
        foreach (var file in files)
        {
            Assert.Equal((file, UnixFileMode.UserRead | UnixFileMode.UserWrite), (file, File.GetUnixFileMode(file)));
        }
    }
}
