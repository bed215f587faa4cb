using Ordo.Architecture.Tests.Purity;

namespace Ordo.Architecture.Tests.Layout;

/// <summary>Checks how little the code outside the log backends depends on whether Raft or etcd is in use.</summary>
public sealed class LogBackendIsolationTests
{
    private static readonly Type[] ServerTypes = ProjectAssembly.Load("Ordo.Server").GetTypes();
    private static readonly Type[] EtcdTypes = ProjectAssembly.Load("Ordo.Server.Etcd").GetTypes();
    private static readonly Type[] MemberTypes =
    [
        .. ProjectAssembly.Load("Ordo.Replication").GetTypes(),
        .. ServerTypes,
    ];

    /// <summary>The documentation of <c>StoresLogLocally</c> says why these classes need to know.</summary>
    [Fact]
    public void Only_the_documented_classes_ask_where_the_log_is_stored() =>
        Assert.Equal(
            ["LifecycleMachine", "MemberHost", "MembershipRequests"],
            MemberTypes
                .Where(type =>
                    ILReferenceScanner
                        .Scan([type])
                        .ReferencedNames.MemberNames.Any(name =>
                            name.Contains("get_StoresLogLocally", StringComparison.Ordinal)
                        )
                )
                .Select(type => GetOutermostType(type).Name)
                .Distinct()
                .Order(StringComparer.Ordinal)
        );

    [Fact]
    public void Only_the_Raft_backend_uses_the_Raft_state_machine()
    {
        var users = FindUsers(MemberTypes.Concat(EtcdTypes), used =>
            used.FullName is "Ordo.Raft.RaftMachine" or "Ordo.Replication.RaftLogBackend"
        );
        Assert.Equal(
            ["ForwardedCommandDeduplicator", "RaftInspection", "RaftLogBackend", "RaftLogBackendFactory"],
            users
        );
    }

    [Fact]
    public void Etcd_backend_sends_no_Raft_messages() =>
        Assert.Empty(FindUsers(EtcdTypes, used => used.BaseType?.FullName == "Ordo.Raft.RaftMessage"));

    [Theory]
    [InlineData("EtcdLogBackend")]
    [InlineData("EtcdLogMachine")]
    public void Simulated_part_of_the_etcd_backend_is_pure(string typeName)
    {
        var types = EtcdTypes.Where(type => GetOutermostType(type).Name == typeName).ToList();
        Assert.NotEmpty(types);
        Assert.Empty(PurityRules.FindViolations(ILReferenceScanner.Scan(types).ReferencedNames));
    }

    /// <summary>
    /// Returns the names of the candidates that reference a type for which <paramref name="isMatch"/> returns true.
    /// Nested types and lambdas are reported under the name of the outermost type that contains them.
    /// </summary>
    private static List<string> FindUsers(IEnumerable<Type> candidates, Func<Type, bool> isMatch) =>
        [
            .. candidates
                .Where(type => ILReferenceScanner.Scan([type]).ReferencedTypes.Any(isMatch))
                .Select(type => GetOutermostType(type).Name)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    private static Type GetOutermostType(Type type) => type.DeclaringType is { } outer ? GetOutermostType(outer) : type;
}
