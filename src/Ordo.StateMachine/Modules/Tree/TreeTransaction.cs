using System.Diagnostics;

namespace Ordo.StateMachine;

/// <summary>Checks the operations of one command, and executes them on a draft.</summary>
/// <remarks>
/// An operation can be wrong in several ways at once. The checks run in the order of ZooKeeper 3.8, so that a client
/// gets the same error from both. For example, creating <c>/a//b</c> reports a missing parent, not an invalid path.
/// </remarks>
internal readonly struct TreeTransaction(TreeDraft draft, UpdateTreeCommand command, CommandContext context)
{
    private TreeAccess Access => new(context.User, command.Identity);

    public CommandStatus Execute(TreeOperation operation, out TreeOperationResult result)
    {
        result = default;
        if (Access.CheckPath(operation) is not CommandStatus.Ok and var rejection)
        {
            return rejection;
        }

        return operation switch
        {
            CreateNode { Data.Length: > TreeRules.MaxDataBytes }
            or SetNodeData { Data.Length: > TreeRules.MaxDataBytes } => CommandStatus.NodeDataTooLarge,
            CreateNode create => Create(create, ref result),
            DeleteNode delete => Delete(delete),
            SetNodeData set => SetData(set, ref result),
            SetNodeAcl set => SetAcl(set, ref result),
            CheckNode check => Check(check),
            _ => throw new UnreachableException(),
        };
    }

    private static bool VersionMatches(int expected, int actual) =>
        expected == TreeRules.AnyVersion || expected == actual;

    private CommandStatus Create(CreateNode create, ref TreeOperationResult result)
    {
        if (!HasValidLifetime(create))
        {
            return CommandStatus.InvalidNodeLifetime;
        }

        if (NodeAcl.Resolve(create.Acl, command.Identity) is not { } acl)
        {
            return CommandStatus.InvalidAcl;
        }

        if (
            FindAllowed(TreePath.GetParent(create.Path).ToString(), NodePermissions.Create, out var error)
            is not { } parent
        )
        {
            return error;
        }

        var sequenceNumber = create.IsSequential ? parent.Children.CreatedCount : 0;
        var path = create.GetCreatedPath(sequenceNumber);
        if (!TreePath.IsValid(path))
        {
            return CommandStatus.InvalidPath;
        }

        if (draft.Tree.Find(path) is not null)
        {
            return CommandStatus.NodeExists;
        }

        if (parent.Lifetime == NodeLifetime.Ephemeral)
        {
            return CommandStatus.ParentIsEphemeral;
        }

        var leaseId = create.Lifetime == NodeLifetime.Ephemeral ? command.LeaseId : 0;
        if (leaseId != 0 && !draft.Tree.GetEphemeralPaths(leaseId).HasCapacityFor(path))
        {
            return CommandStatus.TooManyEphemerals;
        }

        var emptyNode = new TreeNode(path)
        {
            Lifetime = create.Lifetime,
            LeaseId = leaseId,
            TtlMs = create.TtlMs,
            Acl = acl,
            CreatedPosition = context.LogPosition,
            CreatedAtMs = context.WallClockMs,
        };
        var node = WithData(emptyNode, create.Data, version: 0);
        draft.Create(node, parent, context);
        result = new TreeOperationResult(node.Stat, sequenceNumber);
        return CommandStatus.Ok;
    }

    private bool HasValidLifetime(CreateNode create) =>
        create.Lifetime switch
        {
            NodeLifetime.Persistent or NodeLifetime.Container => create.TtlMs == 0,
            NodeLifetime.Ephemeral => create.TtlMs == 0 && command.LeaseId != 0,
            NodeLifetime.Ttl => create.TtlMs is > 0 and <= TreeRules.MaxTtlMs,
            _ => false,
        };

    private CommandStatus Delete(DeleteNode delete)
    {
        var node = draft.Tree.Find(delete.Path);
        if (node is { IsBuiltIn: true })
        {
            return CommandStatus.NodeIsBuiltIn;
        }

        if (FindAllowed(TreePath.GetParent(delete.Path).ToString(), NodePermissions.Delete, out var error) is null)
        {
            return error;
        }

        if (node is null)
        {
            return CommandStatus.NodeNotFound;
        }

        if (!VersionMatches(delete.ExpectedVersion, node.Version))
        {
            return CommandStatus.NodeVersionMismatch;
        }

        if (node.Children.Count > 0)
        {
            return CommandStatus.NodeNotEmpty;
        }

        draft.Delete(node, context);
        return CommandStatus.Ok;
    }

    private CommandStatus SetData(SetNodeData set, ref TreeOperationResult result)
    {
        if (!TreePath.IsValid(set.Path))
        {
            return CommandStatus.InvalidPath;
        }

        if (FindAllowed(set.Path, NodePermissions.Write, out var error) is not { } node)
        {
            return error;
        }

        if (!VersionMatches(set.ExpectedVersion, node.Version))
        {
            return CommandStatus.NodeVersionMismatch;
        }

        var changed = WithData(node, set.Data, unchecked(node.Version + 1));
        draft.Store(node, changed);
        draft.Report(TreeChangeKind.DataChanged, changed);
        result = new TreeOperationResult(changed.Stat);
        return CommandStatus.Ok;
    }

    private CommandStatus SetAcl(SetNodeAcl set, ref TreeOperationResult result)
    {
        if (!TreePath.IsValid(set.Path))
        {
            return CommandStatus.InvalidPath;
        }

        if (NodeAcl.Resolve(set.Acl, command.Identity) is not { } acl)
        {
            return CommandStatus.InvalidAcl;
        }

        if (FindAllowed(set.Path, NodePermissions.Admin, out var error) is not { } node)
        {
            return error;
        }

        if (!VersionMatches(set.ExpectedAclVersion, node.AclVersion))
        {
            return CommandStatus.NodeVersionMismatch;
        }

        var changed = node with
        {
            Acl = acl,
            AclVersion = unchecked(node.AclVersion + 1),
            OwnerUserId = context.OwnerUserId,
        };
        draft.Store(node, changed);
        result = new TreeOperationResult(changed.Stat);
        return CommandStatus.Ok;
    }

    private CommandStatus Check(CheckNode check)
    {
        if (!TreePath.IsValid(check.Path))
        {
            return CommandStatus.InvalidPath;
        }

        if (FindAllowed(check.Path, NodePermissions.Read, out var error) is not { } node)
        {
            return error;
        }

        var isRecreated = check.ExpectedCreatedPosition is { } position && position != node.CreatedPosition;
        return VersionMatches(check.ExpectedVersion, node.Version) && !isRecreated
            ? CommandStatus.Ok
            : CommandStatus.NodeVersionMismatch;
    }

    /// <summary>
    /// Returns a node if it exists and its ACL gives the permission. Otherwise, returns null and the reason.
    /// </summary>
    private TreeNode? FindAllowed(string path, NodePermissions permission, out CommandStatus error)
    {
        var node = draft.Tree.Find(path);
        error = node is null ? CommandStatus.NodeNotFound : CommandStatus.NodeAccessDenied;
        var isAllowed =
            node is not null && (draft.AclAllows(node.Acl, permission, command.Identity) || Access.BypassesAcl(path));
        return isAllowed ? node : null;
    }

    private TreeNode WithData(TreeNode node, byte[]? data, int version) =>
        node with
        {
            Data = data,
            IsDataNull = data is null,
            Version = version,
            ModifiedPosition = context.LogPosition,
            ModifiedAtMs = context.WallClockMs,
            ExpiresAtMs = node.Lifetime == NodeLifetime.Ttl ? context.ClusterTimeMs + node.TtlMs : 0,
            OwnerUserId = context.OwnerUserId,
        };
}
