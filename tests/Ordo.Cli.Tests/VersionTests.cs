using System.Xml.Linq;
using Ordo.Primitives;

namespace Ordo.Cli.Tests;

/// <summary>One file says which version this is; the program and each member tell it.</summary>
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
        Assert.Equal(versionPrefix, ProductVersion.InformationalVersion.Split('+')[0]); // The commit stands behind it, where git knows one.
    }
}
