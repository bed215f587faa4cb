using System.Collections.Immutable;
using System.Diagnostics;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Executes one command on a plain dictionary of nodes, by ZooKeeper's rules. It shares no logic with the tree module.
/// </summary>
/// <remarks>The model assumes valid paths, ACLs and TTLs, and that the built-in nodes are not deleted.</remarks>
internal sealed class TreeModel(
    ImmutableSortedDictionary<string, ModelNode> nodes,
    ulong position,
    long clusterTimeMs,
    long wallClockMs
)
{
    public static ImmutableSortedDictionary<string, ModelNode> InitialNodes { get; } =
        new ModelNode[]
        {
            new("/", new NodeStat { ChildCount = 1, ChildrenVersion = -1 }),
            new("/zookeeper", new NodeStat { ChildCount = 2, ChildrenVersion = -2 }),
            new("/zookeeper/config", default) { Acl = [AclEntry.Open with { Permissions = NodePermissions.Read }] },
            new("/zookeeper/quota", default),
        }.ToImmutableSortedDictionary(node => node.Path, node => node, StringComparer.Ordinal);

    public ImmutableSortedDictionary<string, ModelNode> Nodes { get; private set; } = nodes;

    public List<ModelEvent> Events { get; } = [];

    public CommandResult Update(UpdateTreeCommand command)
    {
        var nodesBefore = Nodes;
        var results = new List<TreeOperationResult>();
        foreach (var operation in command.Operations)
        {
            if (FindError(operation, command.Identity) is { } error)
            {
                Nodes = nodesBefore;
                Events.Clear();
                return CommandResult.FromStatus(error, new FailedTreeOperation(results.Count));
            }

            results.Add(Execute(operation, command.LeaseId));
        }

        return CommandResult.Ok(new UpdatedTree(results));
    }

    public void Delete(string path)
    {
        Events.Add(new ModelEvent(WatchEventKind.Deleted, Nodes[path], position));
        Nodes = Nodes.Remove(path);
        UpdateParent(path, isCreation: false);
    }

    private static CommandStatus? CheckAccess(ModelNode? node, NodePermissions permission, AclIdentity identity) =>
        node switch
        {
            null => CommandStatus.NodeNotFound,
            _ when !node.Allows(permission, identity) => CommandStatus.NodeAccessDenied,
            _ => null,
        };

    private static CommandStatus? CheckVersion(int expected, int actual) =>
        FailIf(expected != TreeRules.AnyVersion && expected != actual, CommandStatus.NodeVersionMismatch);

    private static CommandStatus? FailIf(bool condition, CommandStatus error) => condition ? error : null;

    private static string GetCreatedPath(CreateNode create, ModelNode parent) =>
        create.IsSequential ? $"{create.Path}{parent.CreatedChildCount:D10}" : create.Path;

    private CommandStatus? FindError(TreeOperation operation, AclIdentity identity)
    {
        Nodes.TryGetValue(operation.Path, out var node);
        Nodes.TryGetValue(ModelNode.GetParentPath(operation.Path), out var parent);
        return operation switch
        {
            CreateNode create => CheckAccess(parent, NodePermissions.Create, identity)
                ?? FailIf(Nodes.ContainsKey(GetCreatedPath(create, parent!)), CommandStatus.NodeExists)
                ?? FailIf(parent!.Lifetime == NodeLifetime.Ephemeral, CommandStatus.ParentIsEphemeral),
            DeleteNode delete => CheckAccess(parent, NodePermissions.Delete, identity)
                ?? FailIf(node is null, CommandStatus.NodeNotFound)
                ?? CheckVersion(delete.ExpectedVersion, node!.Stat.Version)
                ?? FailIf(node!.Stat.ChildCount > 0, CommandStatus.NodeNotEmpty),
            SetNodeData set => CheckAccess(node, NodePermissions.Write, identity)
                ?? CheckVersion(set.ExpectedVersion, node!.Stat.Version),
            SetNodeAcl set => CheckAccess(node, NodePermissions.Admin, identity)
                ?? CheckVersion(set.ExpectedAclVersion, node!.Stat.AclVersion),
            CheckNode check => CheckAccess(node, NodePermissions.Read, identity)
                ?? CheckVersion(check.ExpectedVersion, node!.Stat.Version)
                ?? FailIf(
                    check.ExpectedCreatedPosition is { } created && created != node!.Stat.CreatedPosition,
                    CommandStatus.NodeVersionMismatch
                ),
            _ => throw new UnreachableException(),
        };
    }

    private TreeOperationResult Execute(TreeOperation operation, ulong leaseId)
    {
        if (operation is CreateNode create)
        {
            return Create(create, leaseId);
        }

        var node = Nodes[operation.Path];
        switch (operation)
        {
            case SetNodeData set:
                Store(WithData(node, set.Data, node.Stat.Version + 1), WatchEventKind.DataChanged);
                return new TreeOperationResult(Nodes[node.Path].Stat);
            case SetNodeAcl set:
                var stat = node.Stat with { AclVersion = node.Stat.AclVersion + 1 };
                Nodes = Nodes.SetItem(node.Path, node with { Acl = set.Acl, Stat = stat });
                return new TreeOperationResult(stat);
            case DeleteNode:
                Delete(node.Path);
                return default;
            default:
                return default;
        }
    }

    private TreeOperationResult Create(CreateNode create, ulong leaseId)
    {
        var parent = Nodes[ModelNode.GetParentPath(create.Path)];
        var stat = new NodeStat
        {
            CreatedPosition = position,
            CreatedAtMs = wallClockMs,
            ChildrenChangedPosition = position,
            LeaseId = create.Lifetime == NodeLifetime.Ephemeral ? leaseId : 0,
        };
        var node = new ModelNode(GetCreatedPath(create, parent), stat)
        {
            Acl = create.Acl ?? [AclEntry.Open],
            Lifetime = create.Lifetime,
            TtlMs = create.TtlMs,
        };
        Store(WithData(node, create.Data, version: 0), WatchEventKind.Created);
        UpdateParent(node.Path, isCreation: true);
        return new TreeOperationResult(Nodes[node.Path].Stat, create.IsSequential ? parent.CreatedChildCount : 0);
    }

    private ModelNode WithData(ModelNode node, byte[]? data, int version) =>
        node with
        {
            Data = data,
            DataChangedAtMs = clusterTimeMs,
            Stat = node.Stat with
            {
                ModifiedPosition = position,
                ModifiedAtMs = wallClockMs,
                Version = version,
                DataLength = data?.Length ?? 0,
            },
        };

    private void UpdateParent(string childPath, bool isCreation)
    {
        var parent = Nodes[ModelNode.GetParentPath(childPath)];
        var changed = parent with
        {
            CreatedChildCount = parent.CreatedChildCount + (isCreation ? 1 : 0),
            ChildrenChangedAtMs = clusterTimeMs,
            Stat = parent.Stat with
            {
                ChildCount = parent.Stat.ChildCount + (isCreation ? 1 : -1),
                ChildrenVersion = parent.Stat.ChildrenVersion + 1,
                ChildrenChangedPosition = position,
            },
        };
        Store(changed, WatchEventKind.ChildrenChanged);
    }

    private void Store(ModelNode node, WatchEventKind eventKind)
    {
        Nodes = Nodes.SetItem(node.Path, node);
        Events.Add(new ModelEvent(eventKind, node, position));
    }
}
