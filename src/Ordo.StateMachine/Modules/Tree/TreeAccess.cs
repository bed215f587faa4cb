using System;
using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>
/// Decides what one client may do in the tree. Writes, reads and watches of all front ends use this type.
/// </summary>
/// <remarks>
/// A request must pass two checks. The Ordo user needs a permission on the path, and the ACL of the node must allow the
/// request. The first check does not depend on the tree, so a rejection does not reveal which nodes exist.
/// </remarks>
/// <param name="User">The authenticated user. Null only for Ordo itself and in a cluster without users.</param>
public readonly record struct TreeAccess(AccessUser? User, AclIdentity Identity)
{
    /// <summary>
    /// The largest transaction of a user who may write nowhere in the tree. Such a user can still check versions.
    /// </summary>
    public const int MaxReadOnlyTransactionBytes = 16 * 1024;

    /// <summary>Returns whether the user has a permission on at least one path.</summary>
    public bool HasPermissionAnywhere(Permission permission) =>
        User is null || User.Rules.Any(rule => rule.Includes(permission) && rule.NamePrefix is "" or ['/', ..]);

    /// <summary>Returns whether the user may read and watch a path.</summary>
    /// <remarks>Every user may read the configuration node, because Curator does so whenever it connects.</remarks>
    public bool MayRead(string path) =>
        User is null || User.HasPermission(Permission.Read, path) || path == TreePath.ZooKeeperConfig;

    public bool MayWrite(string path) => User is null || User.HasPermission(Permission.Write, path);

    /// <summary>Returns whether the user may read the metadata of a node. No ACL protects the metadata.</summary>
    /// <remarks>
    /// This includes the ancestors of the user's subtrees, because clients check that a whole path exists.
    /// </remarks>
    public bool MayReadStat(string path) =>
        MayRead(path)
        || User!.Rules.Any(rule => rule.Includes(Permission.Read) && TreePath.IsInSubtree(rule.NamePrefix, path));

    public bool BypassesAcl(string path) => Identity.IsSuperUser || User?.HasPermission(Permission.Admin, path) == true;

    /// <summary>Makes the checks of an operation's path that do not depend on the tree.</summary>
    public CommandStatus CheckPath(TreeOperation operation)
    {
        var path = operation.Path;
        if (
            !path.Contains('/', StringComparison.Ordinal)
            || path.Contains('\0', StringComparison.Ordinal)
            || TreePath.IsTooLong(path)
        )
        {
            return CommandStatus.InvalidPath;
        }

        var isPermitted = operation switch
        {
            _ when User is null => true,
            CheckNode => MayRead(path),
            // The suffix changes the name, so the permission must cover all children of the parent.
            CreateNode { IsSequential: true } => MayWrite(TreePath.GetParent(path).ToString()),
            _ => MayWrite(path),
        };
        return isPermitted ? CommandStatus.Ok : CommandStatus.NodeAccessDenied;
    }

    /// <summary>Returns the result for a user's transaction that must not enter the log, and otherwise null.</summary>
    /// <remarks>
    /// A denial is final only if the user and the tree are up to date. Without users, every transaction enters the log,
    /// so that a failed one gets a zxid as in ZooKeeper.
    /// </remarks>
    /// <param name="tree">The tree whose ACLs to check, or null to check only the user's permissions.</param>
    public CommandResult? FindDenial(IReadOnlyList<TreeOperation> operations, TreeVersion? tree)
    {
        if (User is null)
        {
            return null;
        }

        var remainingBytes = HasPermissionAnywhere(Permission.Write) ? long.MaxValue : MaxReadOnlyTransactionBytes;
        for (var i = 0; i < operations.Count; i++)
        {
            remainingBytes -= operations[i].Measure(Identity);
            var status = remainingBytes < 0 ? CommandStatus.NodeAccessDenied : CheckPath(operations[i]);
            if (status != CommandStatus.Ok)
            {
                return CommandResult.FromStatus(status, new FailedTreeOperation(i));
            }
        }

        return tree is null ? null : FindAclDenial(operations, tree);
    }

    /// <summary>Returns whether the node's ACL gives the client at least one of the permissions.</summary>
    public bool IsAllowedByAcl(TreeNode node, NodePermissions permissions) =>
        node.Acl.AllowsAny(permissions, Identity) || BypassesAcl(node.Path);

    /// <summary>Finds a node for a read, and makes both checks.</summary>
    /// <param name="permissions">The ACL permissions of which the client needs one.</param>
    /// <param name="node">The node if the status is <see cref="CommandStatus.Ok"/>, and otherwise null.</param>
    public CommandStatus Read(TreeVersion tree, string path, NodePermissions permissions, out TreeNode? node)
    {
        node = null;
        if (!MayRead(path))
        {
            return CommandStatus.NodeAccessDenied;
        }

        if (tree.Find(path) is not { } found)
        {
            return CommandStatus.NodeNotFound;
        }

        node = IsAllowedByAcl(found, permissions) ? found : null;
        return node is null ? CommandStatus.NodeAccessDenied : CommandStatus.Ok;
    }

    /// <summary>
    /// Returns a node's ACL. Unless the client may change the ACL, each password hash is replaced with "x".
    /// </summary>
    public IReadOnlyList<AclEntry> GetVisibleAcl(TreeNode node)
    {
        var entries = node.Acl.GetEntries();
        return IsAllowedByAcl(node, NodePermissions.Admin) ? entries : [.. entries.Select(HideHash)];

        static AclEntry HideHash(AclEntry entry) =>
            entry.Scheme == AclEntry.DigestScheme ? entry with { Id = entry.Id.Split(':')[0] + ":x" } : entry;
    }

    private CommandResult? FindAclDenial(IReadOnlyList<TreeOperation> operations, TreeVersion tree)
    {
        HashSet<string>? deletedPaths = null;
        HashSet<(ReadOnlyMemory<byte> StoredAcl, NodePermissions)>? checkedAcls = null;
        for (var i = 0; i < operations.Count; i++)
        {
            var path = operations[i].Path;
            var (aclPath, permission) = operations[i] switch
            {
                CreateNode => (TreePath.GetParent(path).ToString(), NodePermissions.Create),
                DeleteNode => (TreePath.GetParent(path).ToString(), NodePermissions.Delete),
                SetNodeData => (path, NodePermissions.Write),
                SetNodeAcl => (path, NodePermissions.Admin),
                _ => (path, NodePermissions.Read),
            };

            // A transaction can delete a node, and create it again with another ACL.
            if (deletedPaths?.Contains(aclPath) != true && tree.Find(aclPath) is { Acl.SizeBytes: > 0 } node)
            {
                // The set compares the location of the bytes, so it has one entry for each node and permission.
                checkedAcls ??= [];
                if (checkedAcls.Add((node.Acl.Encoded, permission)) && !IsAllowedByAcl(node, permission))
                {
                    return CommandResult.FromStatus(CommandStatus.NodeAccessDenied, new FailedTreeOperation(i));
                }
            }

            if (operations[i] is DeleteNode)
            {
                deletedPaths ??= [];
                deletedPaths.Add(path);
            }
        }

        return null;
    }
}
