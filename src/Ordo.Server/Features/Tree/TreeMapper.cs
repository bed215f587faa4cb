using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Converts between tree.proto and the tree module.</summary>
internal static class TreeMapper
{
    private static readonly Dictionary<NodeMode, NodeLifetime> Lifetimes = new()
    {
        [NodeMode.Persistent] = NodeLifetime.Persistent,
        [NodeMode.Ephemeral] = NodeLifetime.Ephemeral,
        [NodeMode.Container] = NodeLifetime.Container,
        [NodeMode.Ttl] = NodeLifetime.Ttl,
    };

    private static readonly Dictionary<AclPermission, NodePermissions> Permissions = new()
    {
        [AclPermission.Read] = NodePermissions.Read,
        [AclPermission.Write] = NodePermissions.Write,
        [AclPermission.Create] = NodePermissions.Create,
        [AclPermission.Delete] = NodePermissions.Delete,
        [AclPermission.Admin] = NodePermissions.Admin,
    };

    public static UpdateTreeCommand ToCommand(IReadOnlyList<NodeOperation> operations) =>
        new([.. operations.Select(ToOperation)], AclIdentity.Anyone, GetLeaseIds(operations).FirstOrDefault());

    public static UpdateTreeCommand ToCommand(UpdateNodeAclRequest request)
    {
        var version = ToVersion(request.HasExpectedAclVersion, request.ExpectedAclVersion);
        return new([new SetNodeAcl(request.Path, ToAcl(request.Acl), version)], AclIdentity.Anyone);
    }

    public static IEnumerable<ulong> GetLeaseIds(IEnumerable<NodeOperation> operations) =>
        operations.Where(item => item.Create is { HasLeaseId: true }).Select(item => item.Create.LeaseId).Distinct();

    /// <summary>Returns the path of an operation, with the number appended if it creates a sequential node.</summary>
    public static string GetFinalPath(NodeOperation operation, long sequenceNumber) =>
        operation.Create is { Sequential: true } create
            ? new CreateNode(create.Path, Data: null, IsSequential: true).GetCreatedPath(sequenceNumber)
            : GetPath(operation);

    private static string GetPath(NodeOperation operation) =>
        operation.Create?.Path ?? operation.Update?.Path ?? operation.Delete?.Path ?? operation.Check?.Path ?? "";

    public static NodeResult ToResult(NodeOperation operation, TreeOperationResult result) =>
        new()
        {
            Path = GetFinalPath(operation, result.SequenceNumber),
            Metadata = operation is { Delete: null, Check: null } ? ToMetadata(result.Stat) : null,
        };

    /// <summary>Describes a node without its data and its ACL.</summary>
    public static Node ToNode(TreeNode node, ulong position) =>
        new()
        {
            Path = node.Path,
            Metadata = ToMetadata(node.Stat),
            Mode = Lifetimes.First(pair => pair.Value == node.Lifetime).Key,
            Ttl = node.TtlMs == 0 ? null : ProtobufTime.ToDuration(node.TtlMs),
            Position = position,
        };

    public static NodeAclEntry ToAclEntry(AclEntry entry) =>
        new()
        {
            Permissions = { Permissions.Keys.Where(key => entry.Permissions.HasFlag(Permissions[key])) },
            Scheme = entry.Scheme,
            Id = entry.Id,
        };

    public static NodeChange ToChange(TreeChange change, ulong position) =>
        new()
        {
            Kind = change.Kind switch
            {
                TreeChangeKind.Created => NodeChangeKind.Created,
                TreeChangeKind.Deleted => NodeChangeKind.Deleted,
                _ => NodeChangeKind.Updated,
            },
            Path = change.Path,
            Position = position,
        };

    public static NodeMetadata ToMetadata(NodeStat stat) =>
        new NodeMetadata
        {
            Version = stat.Version,
            ChildrenVersion = stat.ChildrenVersion,
            AclVersion = stat.AclVersion,
            CreatedPosition = stat.CreatedPosition,
            ModifiedPosition = stat.ModifiedPosition,
            ChildrenChangedPosition = stat.ChildrenChangedPosition,
            LeaseId = stat.LeaseId,
            DataLength = stat.DataLength,
            ChildCount = stat.ChildCount,
            CreatedAt = ProtobufTime.ToTimestamp(stat.CreatedAtMs),
            ModifiedAt = ProtobufTime.ToTimestamp(stat.ModifiedAtMs),
        }.WithoutEmptyFields();

    private static TreeOperation ToOperation(NodeOperation operation) =>
        operation switch
        {
            { Create: { } create } => new CreateNode(
                create.Path,
                create.Data.ToByteArray(),
                Lifetimes.GetValueOrDefault(create.Mode, NodeLifetime.Persistent),
                create.Sequential,
                create.Ttl?.ToMs() ?? 0,
                create.Acl.Count == 0 ? null : ToAcl(create.Acl)
            ),
            { Update: { } update } => new SetNodeData(
                update.Path,
                update.Data.ToByteArray(),
                ToVersion(update.HasExpectedVersion, update.ExpectedVersion)
            ),
            { Delete: { } delete } => new DeleteNode(
                delete.Path,
                ToVersion(delete.HasExpectedVersion, delete.ExpectedVersion)
            ),
            { Check: { } check } => new CheckNode(
                check.Path,
                ToVersion(check.HasExpectedVersion, check.ExpectedVersion),
                check.HasExpectedCreatedPosition ? check.ExpectedCreatedPosition : null
            ),
            _ => new CheckNode("", TreeRules.AnyVersion), // Validation rejects an operation without a kind.
        };

    private static int ToVersion(bool isSet, int version) => isSet ? version : TreeRules.AnyVersion;

    private static AclEntry[] ToAcl(IEnumerable<NodeAclEntry> acl) =>
        [.. acl.Select(entry => new AclEntry(Combine(entry.Permissions), entry.Scheme, entry.Id))];

    private static NodePermissions Combine(IEnumerable<AclPermission> permissions) =>
        permissions.Aggregate(default(NodePermissions), (all, next) => all | Permissions.GetValueOrDefault(next));
}
