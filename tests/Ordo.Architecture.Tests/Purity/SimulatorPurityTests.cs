using Ordo.Architecture.Tests.Layout;

namespace Ordo.Architecture.Tests.Purity;

/// <summary>
/// Checks that the simulator runs the production code of a member, and replaces only the disk, network and clock.
/// </summary>
public sealed class SimulatorPurityTests
{
    private const string MemberStepMethodFullName = "Ordo.Replication.Member.Step";
    private const string MemberEndStepMethodFullName = "Ordo.Replication.Member.EndStep";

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
        Assert.Empty(FindViolations(AssemblyExternalReferences.FromProject("Ordo.Simulation")));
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

    [Fact]
    public void Detects_a_simulator_that_bypasses_Member_or_uses_a_socket()
    {
        var references = new AssemblyExternalReferences(
            [],
            ["Ordo.Replication.Member", "System.Net.Sockets.Socket"],
            ["Ordo.Replication.Member.get_Id"]
        );
        Assert.Equal(
            [
                $"does not call {MemberStepMethodFullName}",
                $"does not call {MemberEndStepMethodFullName}",
                "does not build an Ordo.Replication.Member",
                "uses System.Net.Sockets.Socket",
            ],
            FindViolations(references)
        );
        Assert.Empty(
            FindViolations(
                new AssemblyExternalReferences(
                    [],
                    ["Ordo.Replication.Member"],
                    ["Ordo.Replication.Member..ctor", MemberStepMethodFullName, MemberEndStepMethodFullName]
                )
            )
        );
    }

    private static IEnumerable<string> FindViolations(AssemblyExternalReferences references)
    {
        foreach (
            var method in new[] { MemberStepMethodFullName, MemberEndStepMethodFullName }.Where(method =>
                !references.MemberNames.Contains(method)
            )
        )
        {
            yield return $"does not call {method}";
        }

        if (
            !references.MemberNames.Any(member =>
                member is "Ordo.Replication.Member..ctor" or "Ordo.Replication.Member.Create"
            )
        )
        {
            yield return "does not build an Ordo.Replication.Member";
        }

        foreach (var type in FindBannedTypes(references))
        {
            yield return $"uses {type}";
        }
    }

    private static IEnumerable<string> FindBannedTypes(AssemblyExternalReferences references) =>
        references.TypeNames.Where(type =>
            BannedTypePrefixes.Any(prefix => type.StartsWith(prefix, StringComparison.Ordinal))
        );
}
