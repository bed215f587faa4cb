using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>Converts between tree.proto and the tree module. Their enums have the same numeric values.</summary>
internal static class TreeMessages
{
    /// <remarks>An update without a kind becomes a check. Validation rejects it before it is submitted.</remarks>
    public static TreeOperation ToOperation(TreeUpdate update) =>
        update switch
        {
            { Create: { } create } => new CreateNode(
                update.Path,
                create.Data.ToByteArray(),
                unchecked((NodeLifetime)create.Mode),
                create.Sequential,
                create.TtlMs,
                create.Acl.Count == 0 ? null : ToAcl(create.Acl)
            ),
            { SetData: { } set } => new SetNodeData(
                update.Path,
                set.Data.ToByteArray(),
                set.HasExpectedVersion ? set.ExpectedVersion : TreeRules.AnyVersion
            ),
            { SetAcl: { } set } => new SetNodeAcl(
                update.Path,
                ToAcl(set.Acl),
                set.HasExpectedAclVersion ? set.ExpectedAclVersion : TreeRules.AnyVersion
            ),
            { Delete: { } delete } => new DeleteNode(update.Path, ToVersion(delete)),
            _ => new CheckNode(update.Path, ToVersion(update.Check)),
        };

    /// <summary>Returns the path of an update, with the number appended if it creates a sequential node.</summary>
    public static string GetFinalPath(TreeUpdate update, long sequenceNumber) =>
        update.Create is { Sequential: true }
            ? new CreateNode(update.Path, Data: null, IsSequential: true).GetCreatedPath(sequenceNumber)
            : update.Path;

    public static TreeUpdateResult ToResult(TreeUpdate update, TreeOperationResult result) =>
        new()
        {
            Path = GetFinalPath(update, result.SequenceNumber),
            Stat = update is { Delete: null, Check: null } ? ToStatus(result.Stat) : null,
        };

    /// <summary>Describes a node without its data and its ACL.</summary>
    public static NodeDescription ToDescription(TreeNode node) =>
        new()
        {
            Path = node.Path,
            Stat = ToStatus(node.Stat),
            Mode = (NodeMode)node.Lifetime,
            TtlMs = node.TtlMs,
        };

    public static AclRule ToRule(AclEntry entry) =>
        new()
        {
            Permissions = (int)entry.Permissions,
            Scheme = entry.Scheme,
            Id = entry.Id,
        };

    public static TreeEvent ToEvent(TreeChange change, ulong position) =>
        new()
        {
            Kind = (TreeEventKind)change.Kind,
            Path = change.Path,
            Position = position,
        };

    private static int ToVersion(NodeCondition? condition) =>
        condition is { HasExpectedVersion: true } ? condition.ExpectedVersion : TreeRules.AnyVersion;

    private static AclEntry[] ToAcl(IEnumerable<AclRule> rules) =>
        [.. rules.Select(rule => new AclEntry((NodePermissions)rule.Permissions, rule.Scheme, rule.Id))];

    private static NodeStatus ToStatus(NodeStat stat) =>
        new()
        {
            CreatedPosition = stat.CreatedPosition,
            ModifiedPosition = stat.ModifiedPosition,
            CreatedMs = stat.CreatedAtMs,
            ModifiedMs = stat.ModifiedAtMs,
            Version = stat.Version,
            ChildrenVersion = stat.ChildrenVersion,
            AclVersion = stat.AclVersion,
            Lease = stat.LeaseId,
            DataLength = stat.DataLength,
            ChildCount = stat.ChildCount,
            ChildrenChangedPosition = stat.ChildrenChangedPosition,
        };
}
