using Ordo.Cli.Local;
using Ordo.Server.Options;

namespace Ordo.Cli.Tests.Local;

public sealed class ClusterFileWriterTests
{
    [Fact]
    public void Save_and_load_round_trip()
    {
        using var directory = new TemporaryFolder();
        var path = directory[ClusterFile.FileName];
        ClusterFile.Create(5, basePort: 21_000).Save(path);
        ClusterFile.Create(2, basePort: 22_000).Save(path);
        Assert.Equal(ClusterFile.Create(2, basePort: 22_000).Members, ClusterFile.Load(path).Members);
        Assert.Equal([path], Directory.GetFiles(directory.Path));
        Assert.Equal(directory["member-2"], ClusterFile.GetDataDirectory(path, ClusterFile.Load(path).Members[1]));
    }
}
