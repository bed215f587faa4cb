using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>Converts between tree.proto and the public types. Their enums have the same numeric values.</summary>
internal static class TreeMapper
{
    public static TreeUpdate ToCreation(string path, ReadOnlyMemory<byte> data, CreateNodeOptions options) =>
        new()
        {
            Path = path,
            Create = new NodeCreation
            {
                Data = ByteString.CopyFrom(data.Span),
                Mode = options switch
                {
                    { IsContainer: true } => NodeMode.Container,
                    { Ttl: not null } => NodeMode.Ttl,
                    _ => NodeMode.Persistent,
                },
                Sequential = options.IsSequential,
                TtlMs = (long)options.Ttl.GetValueOrDefault().TotalMilliseconds,
                Acl = { options.Acl.Select(ToRule) },
            },
        };

    public static AclRule ToRule(NodeAclEntry entry) =>
        new()
        {
            Permissions = (int)entry.Permissions,
            Scheme = entry.Scheme,
            Id = entry.Id,
        };

    public static NodeOperationResult ToResult(TreeUpdateResult result) =>
        new(result.Path, result.Stat is null ? null : ToMetadata(result.Stat));

    public static TreeNodeInfo ToNode(NodeDescription node, ulong position) =>
        new(
            node.Path,
            node.Data.Memory,
            ToMetadata(node.Stat),
            [.. node.Acl.Select(rule => new NodeAclEntry((AclPermissions)rule.Permissions, rule.Scheme, rule.Id))],
            (long)position
        );

    public static IEnumerable<TreeChangeSet> ToChangeSets(ReadChangesReply reply) =>
        reply.Missed
            ? [new TreeChangeSet((long)reply.Position, Changes: [], HasMissedChanges: true)]
            : reply.Changes.GroupBy(
                change => (long)change.Position,
                change => new NodeChange((NodeChangeKind)change.Kind, change.Path),
                (position, changes) => new TreeChangeSet(position, [.. changes], HasMissedChanges: false)
            );

    private static NodeMetadata ToMetadata(NodeStatus stat) =>
        new(
            stat.Version,
            stat.ChildrenVersion,
            stat.AclVersion,
            (long)stat.CreatedPosition,
            (long)stat.ModifiedPosition,
            (long)stat.ChildrenChangedPosition,
            DateTimeOffset.FromUnixTimeMilliseconds(stat.CreatedMs),
            DateTimeOffset.FromUnixTimeMilliseconds(stat.ModifiedMs),
            stat.Lease == 0 ? null : (long)stat.Lease,
            stat.DataLength,
            stat.ChildCount
        );
}
