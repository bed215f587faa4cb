using System.Xml.Linq;
using Ordo.Primitives;

namespace Ordo.Cli.Tests;

/// <summary>The product version comes from <c>Directory.Build.props</c>.</summary>
public sealed class VersionTests
{
    [Fact]
    public async Task Version_option_prints_the_repository_version()
    {
        Assert.Equal(
            [ProductVersion.InformationalVersion],
            (await TestChildProcess.RunOrdoAsync("/", "--version")).AssertSuccess()
        );
        var versionPrefix = XDocument
            .Load(Path.Combine(Repository.Root, "Directory.Build.props"))
            .Descendants("VersionPrefix")
            .Single()
            .Value;
        // A build from a Git checkout appends "+" and the commit hash.
        Assert.Equal(versionPrefix, ProductVersion.InformationalVersion.Split('+')[0]);
    }
}
