using System.Xml.Linq;
using Ordo.Primitives;

namespace Ordo.Cli.Tests;

/// <summary>One file says which version this is; the program and each member tell it.</summary>
public sealed class VersionTests
{
    [Fact]
    public async Task The_program_and_its_members_tell_the_version_of_the_repository()
    {
        Assert.Equal([ProductVersion.Text], (await RunningProgram.RunOrdoAsync("/", "--version")).Succeeded());
        var named = XDocument
            .Load(Path.Combine(Repository.Root, "Directory.Build.props"))
            .Descendants("VersionPrefix")
            .Single()
            .Value;
        Assert.Equal(named, ProductVersion.Text.Split('+')[0]); // The commit stands behind it, where git knows one.
    }
}
