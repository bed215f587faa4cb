using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>A node of the <see cref="TreeModel"/>.</summary>
internal sealed record ModelNode(string Path, NodeStat Stat)
{
    private const long ContainerGracePeriodMs = 1000;

    public byte[]? Data { get; init; } = [];

    /// <summary>The ACL. The model knows only the schemes "world" and "digest".</summary>
    public IReadOnlyList<AclEntry> Acl { get; init; } = [AclEntry.Open];

    public NodeLifetime Lifetime { get; init; }

    public long TtlMs { get; init; }

    public int CreatedChildCount { get; init; }

    /// <summary>The cluster time at which the data was last set.</summary>
    public long DataChangedAtMs { get; init; }

    /// <summary>The cluster time at which a child was last created or deleted.</summary>
    public long ChildrenChangedAtMs { get; init; }

    /// <summary>The cluster time from which a sweep must delete the node, or null if no sweep may.</summary>
    public long? SweepAtMs =>
        Lifetime switch
        {
            _ when Stat.ChildCount > 0 => null,
            NodeLifetime.Ttl => DataChangedAtMs + TtlMs,
            NodeLifetime.Container when CreatedChildCount > 0 => ChildrenChangedAtMs + ContainerGracePeriodMs,
            _ => null,
        };

    public static string GetParentPath(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];

    public static string GetChildPath(string parent, string name) => $"{parent.TrimEnd('/')}/{name}";

    public bool IsBelow(string ancestor) =>
        Path != ancestor && Path.StartsWith(GetChildPath(ancestor, ""), StringComparison.Ordinal);

    public bool Allows(NodePermissions permission, AclIdentity identity) =>
        Acl.Any(entry =>
            entry.Permissions.HasFlag(permission)
            && (entry.Scheme == AclEntry.WorldScheme || identity.DigestIds.Contains(entry.Id))
        );

    public bool Matches(TreeNode node) =>
        (node.Path, node.Stat, node.Lifetime, node.TtlMs) == (Path, Stat, Lifetime, TtlMs)
        && node.IsDataNull == (Data is null)
        && node.Data.Span.SequenceEqual(Data)
        && node.Acl.GetEntries().SequenceEqual(Acl);
}

/// <summary>An event that a watch on the node would report.</summary>
internal sealed record ModelEvent(WatchEventKind Kind, ModelNode Node, ulong Position)
{
    public WatchEvent ToWatchEvent() => new(Kind, Node.Path, Position);
}
