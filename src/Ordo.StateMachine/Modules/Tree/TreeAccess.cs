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
        MayRead(path) || User!.Rules.Any(rule => TreePath.IsInSubtree(rule.NamePrefix, path));

    /// <summary>Returns whether a recursive watch may report a change, which reveals the name of the node.</summary>
    public bool MayObserve(in TreeChange change) =>
        MayRead(change.Path) && IsAllowedByAcl(change.Path, change.Acl, NodePermissions.Read);

    /// <summary>Returns whether the node's ACL gives the client at least one of the permissions.</summary>
    public bool IsAllowedByAcl(TreeNode node, NodePermissions permissions) =>
        IsAllowedByAcl(node.Path, node.Acl, permissions);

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

    private bool IsAllowedByAcl(string path, NodeAcl acl, NodePermissions permissions) =>
        acl.AllowsAny(permissions, Identity)
        || Identity.IsSuperUser
        || User?.HasPermission(Permission.Admin, path) == true;
}
