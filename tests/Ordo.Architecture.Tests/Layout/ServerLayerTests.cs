using Ordo.Architecture.Tests.Purity;

namespace Ordo.Architecture.Tests.Layout;

/// <summary>
/// Checks the references between the two layers of Ordo.Server. The lower layer runs a member, and consists of the
/// Runtime and Etcd namespaces. All other code counts as a front end, such as the HTTP API.
/// </summary>
public sealed class ServerLayerTests
{
    private static readonly Type[] ServerTypes =
    [
        .. new[] { "Ordo.Server", "Ordo.Server.Etcd", "Ordo.Server.ZooKeeper" }
            .SelectMany(project => ProjectAssembly.Load(project).GetTypes())
            .Where(type => IsInNamespace(type, "Ordo.Server")),
    ];

    [Fact]
    public void Runtime_and_backends_use_no_front_end()
    {
        var used = ILReferenceScanner.Scan(ServerTypes.Where(IsRuntimeOrBackend)).ReferencedTypes;
        Assert.Contains(used, type => IsInNamespace(type, "Ordo.Raft"));

        // Both layers share the settings. The event loop and the peer port are subject to flow control too.
        var others = used.Where(type =>
            !IsInNamespace(type, "Ordo.Server.Options")
            && !IsInNamespace(type, "Ordo.Server.FlowControl")
            && type.Name != "ServerStartException"
        );
        Assert.DoesNotContain(others, type => IsInNamespace(type, "Ordo.Server") && !IsRuntimeOrBackend(type));
    }

    [Fact]
    public void Front_ends_use_neither_Raft_nor_storage()
    {
        var used = ILReferenceScanner.Scan(ServerTypes.Where(type => !IsRuntimeOrBackend(type))).ReferencedTypes;
        Assert.Contains(used, IsRuntimeOrBackend);
        Assert.DoesNotContain(used, type => IsInNamespace(type, "Ordo.Raft") || IsInNamespace(type, "Ordo.Storage"));
    }

    [Fact]
    public void Only_embedding_uses_the_client()
    {
        var client = ProjectAssembly.Load("Ordo.Client");
        var users = ServerTypes
            .Where(type => ILReferenceScanner.Scan([type]).ReferencedTypes.Any(used => used.Assembly == client))
            .ToList();
        Assert.NotEmpty(users);
        Assert.DoesNotContain(users, type => !IsInNamespace(type, "Ordo.Server.Embedded"));
    }

    [Theory]
    [InlineData("Ordo.Server.Http")]
    [InlineData("Ordo.Server.Grpc")]
    public void Front_ends_reach_the_member_only_through_operations(string frontEnd)
    {
        // Skip the health endpoints. They bypass Ordo.Server.Operations and ask the member directly whether it is
        // ready.
        var adapters = ServerTypes.Where(type =>
            BelongsTo(type, frontEnd) && !type.FullName!.StartsWith($"{frontEnd}.Health", StringComparison.Ordinal)
        );
        var used = ILReferenceScanner.Scan(adapters).ReferencedTypes;
        Assert.Contains(used, type => IsInNamespace(type, "Ordo.Server.Operations"));
        Assert.DoesNotContain(used, type => IsRuntimeOrBackend(type) || IsInNamespace(type, "Ordo.Replication"));

        // Front ends may use only these types from Ordo.StateMachine. The list deliberately contains no commands,
        // command results or state types.
        string[] allowed = ["AccessUser", "Permission", "RegisterCsvFormat"];

        // A route refers to these only as type arguments of the list operation that it binds.
        string[] listItems = ["LockDescription", "TopicDescription"];
        Assert.Empty(
            used.Where(type => IsInNamespace(type, "Ordo.StateMachine"))
                .Select(type => type.Name)
                .Except([.. allowed, .. listItems])
        );
    }

    private static bool BelongsTo(Type type, string frontEnd) =>
        IsInNamespace(type, frontEnd) || (frontEnd == "Ordo.Server.Http" && IsHttpPartOfFeature(type));

    /// <summary>Nested types count too, because the compiler moves lambdas and async methods into them.</summary>
    private static bool IsHttpPartOfFeature(Type type) =>
        type.DeclaringType is { } outer
            ? IsHttpPartOfFeature(outer)
            : IsInNamespace(type, "Ordo.Server.Features")
                && (type.Name.EndsWith("Routes", StringComparison.Ordinal) || type.Name == "MessageEventStream");

    private static bool IsRuntimeOrBackend(Type type) =>
        IsInNamespace(type, "Ordo.Server.Runtime") || IsInNamespace(type, "Ordo.Server.Etcd");

    private static bool IsInNamespace(Type type, string name) =>
        $"{type.Namespace}.".StartsWith($"{name}.", StringComparison.Ordinal);
}
