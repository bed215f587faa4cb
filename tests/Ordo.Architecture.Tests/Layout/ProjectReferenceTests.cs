using System.Xml.Linq;

namespace Ordo.Architecture.Tests.Layout;

/// <summary>
/// Checks which projects may reference each other. The allowed references are defined only in this file.
/// </summary>
public sealed class ProjectReferenceTests
{
    /// <summary>The projects that do no I/O and have no threads, no clock and no unseeded randomness.</summary>
    private static readonly string[] PureProjectNames = ["Ordo.Primitives", "Ordo.Raft", "Ordo.StateMachine"];

    /// <summary>
    /// The projects that contain a member's logic and storage, but not the event loop and networking that run the
    /// member.
    /// </summary>
    private static readonly string[] MemberCoreProjectNames = [.. PureProjectNames, "Ordo.Storage", "Ordo.Replication"];

    private static readonly Dictionary<string, string[]> AllowedLibraryReferences = new()
    {
        ["Ordo.Primitives"] = [],
        ["Ordo.Raft"] = ["Ordo.Primitives"],
        ["Ordo.StateMachine"] = ["Ordo.Primitives"],
        ["Ordo.Storage"] = ["Ordo.Primitives"],
        ["Ordo.Replication"] = [.. PureProjectNames, "Ordo.Storage"],
        ["Ordo.Storage.RocksDb"] = ["Ordo.Primitives", "Ordo.StateMachine", "Ordo.Storage", "Ordo.Replication"],
        ["Ordo.Protocol"] = [],
        ["Ordo.Client"] = ["Ordo.Protocol"],
        ["Ordo.Server"] = [.. MemberCoreProjectNames, "Ordo.Storage.RocksDb", "Ordo.Protocol", "Ordo.Client"],
        ["Ordo.Server.Etcd"] = [.. MemberCoreProjectNames, "Ordo.Protocol", "Ordo.Server"],
        ["Ordo.Server.ZooKeeper"] =
        [
            "Ordo.Primitives",
            "Ordo.StateMachine",
            "Ordo.Replication",
            "Ordo.Protocol",
            "Ordo.Server",
        ],
        ["Ordo.Testing"] = [.. MemberCoreProjectNames, "Ordo.Client", "Ordo.Server"],
        ["Ordo.CommandLine"] = ["Ordo.Primitives"],
    };

    private static IEnumerable<string> GetAllowedReferences(ProjectFile project) =>
        project.TopLevelDirectory switch
        {
            "src" when project.Name == "Ordo.Cli" => AllowedLibraryReferences.Keys,
            "src" => AllowedLibraryReferences.GetValueOrDefault(project.Name, []),
            "integrations" => ["Ordo.Protocol", "Ordo.Client"],
            "systems" =>
            [
                "Ordo.Primitives",
                "Ordo.Storage",
                "Ordo.CommandLine",
                "Ordo.Protocol",
                "Ordo.Client",
                "Ordo.Server",
            ],
            "tools" when project.Name is "Ordo.Simulation" or "Ordo.Lab" =>
            [
                .. MemberCoreProjectNames,
                "Ordo.Protocol",
                "Ordo.Client",
                "Ordo.Simulation",
            ],
            "tools" when project.Name == "Ordo.TestKit" => [],
            "samples" when project.Name == "Shop.AppHost" => ["Ordo.Aspire.Hosting", "Ordo.Cli", "Shop"],
            "samples" or "docs" =>
            [
                "Ordo.Protocol",
                "Ordo.Client",
                "Ordo.Server",
                "Ordo.Server.Etcd",
                "Ordo.AspNetCore",
                "Ordo.EntityFrameworkCore",
            ],
            // Test projects and the remaining tools may reference any project except a test project.
            _ => ProjectFile
                .All.Select(other => other.Name)
                .Where(name => !name.EndsWith(".Tests", StringComparison.Ordinal)),
        };

    [Fact]
    public void Every_project_reference_is_allowed()
    {
        Assert.NotEmpty(ProjectFile.All.SelectMany(project => project.ReferencedProjectNames));
        Assert.Empty(ProjectFile.All.SelectMany(FindForbiddenReferences));
    }

    [Fact]
    public void Pure_projects_are_marked_and_have_no_runtime_dependencies()
    {
        var marked = ProjectFile.All.Where(project => project.IsMarkedPure).ToList();
        Assert.Equal(PureProjectNames, marked.Select(project => project.Name));
        Assert.Empty(marked.SelectMany(project => project.RuntimeDependencies));
    }

    [Fact]
    public void Only_the_packages_that_users_need_are_published()
    {
        var published = ProjectFile.All.Where(project =>
            XDocument
                .Load(Repository.GetFullPath(project.Path))
                .Descendants("IsPackable")
                .Any(flag => flag.Value == "true")
        );
        Assert.Equal(
            [
                "Ordo.AspNetCore",
                "Ordo.Aspire.Hosting",
                "Ordo.DistributedLock",
                "Ordo.EntityFrameworkCore",
                "Ordo.Cli",
                "Ordo.Client",
                "Ordo.Protocol",
                "Ordo.Server.Etcd",
                "Ordo.Server.ZooKeeper",
                "Ordo.Server",
                "Ordo.Testing",
            ],
            published.Select(project => project.Name)
        );
    }

    /// <summary>
    /// Every project must be listed in the solution, because the tests of an unlisted project would never run.
    /// </summary>
    [Fact]
    public void Solution_lists_every_project()
    {
        var solution = XDocument.Load(Repository.GetFullPath("Ordo.slnx"));
        var listed = solution.Descendants("Project").Select(project => project.Attribute("Path")!.Value);
        Assert.Equal(ProjectFile.All.Select(project => project.Path), listed.Order(StringComparer.Ordinal));
    }

    private static IEnumerable<string> FindForbiddenReferences(ProjectFile project) =>
        project
            .ReferencedProjectNames.Except(GetAllowedReferences(project))
            .Select(name => $"{project.Name} must not reference {name}.");
}
