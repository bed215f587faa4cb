using Ordo.Architecture.Tests.Purity;

namespace Ordo.Architecture.Tests.Layout;

/// <summary>Checks that no code outside the log backends depends on whether Raft or etcd is in use.</summary>
public sealed class LogBackendIsolationTests
{
    private const string EtcdNamespace = "Ordo.Server.Backends.Etcd";

    private static readonly Type[] ServerTypes = ProjectAssembly.Load("Ordo.Server").GetTypes();

    [Fact]
    public void Only_the_factory_uses_the_etcd_backend()
    {
        // EtcdBackendOptions is exempt. It only holds settings, and the configuration code outside the backend must be
        // able to set them.
        var users = FindUsers(ServerTypes.Where(type => type.Namespace != EtcdNamespace), used =>
            used.Namespace == EtcdNamespace && used.Name != "EtcdBackendOptions"
        );
        Assert.Equal(["MemberHostFactory"], users);
    }

    [Fact]
    public void Only_the_Raft_backend_uses_the_Raft_state_machine()
    {
        var users = FindUsers(ProjectAssembly.Load("Ordo.Replication").GetTypes().Concat(ServerTypes), used =>
            used.FullName is "Ordo.Raft.RaftMachine" or "Ordo.Replication.RaftLogBackend"
        );
        Assert.Equal(
            ["ForwardedCommandDeduplicator", "RaftInspection", "RaftLogBackend", "RaftLogBackendFactory"],
            users
        );
    }

    [Fact]
    public void Etcd_backend_sends_no_Raft_messages()
    {
        var etcdTypes = ServerTypes.Where(type => type.Namespace == EtcdNamespace).ToList();
        Assert.NotEmpty(etcdTypes);
        Assert.Empty(FindUsers(etcdTypes, used => used.BaseType?.FullName == "Ordo.Raft.RaftMessage"));
    }

    [Theory]
    [InlineData("EtcdLogBackend")]
    [InlineData("EtcdSequencer")]
    public void Simulated_part_of_the_etcd_backend_is_pure(string typeName)
    {
        var types = ServerTypes.Where(type => GetOutermostType(type).Name == typeName).ToList();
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
