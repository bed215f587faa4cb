using Ordo.Architecture.Tests.Layout;

namespace Ordo.Architecture.Tests.Purity;

/// <summary>
/// Checks that the simulator runs the production code of a member, and replaces only the disk, network and clock.
/// </summary>
public sealed class SimulatorPurityTests
{
    private static readonly string[] BannedTypePrefixes =
    [
        "System.Net.",
        "System.IO.FileStream",
        "System.IO.RandomAccess",
        "System.Threading.Timer",
        "System.Threading.PeriodicTimer",
        "Microsoft.AspNetCore.",
    ];

    [Fact]
    public void Simulator_steps_the_production_member_without_real_IO_or_timers()
    {
        var references = AssemblyExternalReferences.FromProject("Ordo.Simulation");
        Assert.Contains("Ordo.Replication.Member.Step", references.MemberNames);
        Assert.Contains("Ordo.Replication.Member.EndStep", references.MemberNames);
        Assert.Empty(FindBannedTypes(references));
    }

    [Fact]
    public void Member_uses_no_network_file_streams_or_timers()
    {
        Assert.Empty(FindBannedTypes(AssemblyExternalReferences.FromProject("Ordo.Replication")));
    }

    [Fact]
    public void Member_uses_no_package_but_protobuf()
    {
        var packages = AssemblyExternalReferences
            .FromProject("Ordo.Replication")
            .AssemblyNames.Where(name =>
                !name.StartsWith("System", StringComparison.Ordinal)
                && !name.StartsWith("Ordo.", StringComparison.Ordinal)
            );
        Assert.Equal(["Google.Protobuf"], packages);
    }

    [Fact]
    public void System_simulators_use_no_real_IO_or_timers()
    {
        var simulators = ProjectFile.All.Where(project =>
            project.Name.EndsWith(".Simulator", StringComparison.Ordinal)
        );
        Assert.NotEmpty(simulators);
        Assert.All(simulators, simulator =>
            Assert.Empty(FindBannedTypes(AssemblyExternalReferences.FromProject(simulator.Name)))
        );
    }

    private static IEnumerable<string> FindBannedTypes(AssemblyExternalReferences references) =>
        references.TypeNames.Where(type =>
            BannedTypePrefixes.Any(prefix => type.StartsWith(prefix, StringComparison.Ordinal))
        );
}
