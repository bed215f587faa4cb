using Ordo.Protocol.V1;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Decides what the audit log records about the tree. It never records the data of nodes.</summary>
internal static class TreeAudit
{
    /// <summary>
    /// Returns what to record about a write to the tree, or null. A write is administrative if it sets an ACL, or if
    /// the user has the admin permission on one of its paths and therefore bypasses the ACLs.
    /// </summary>
    public static AuditSubject? Describe(IReadOnlyList<TreeOperation> operations, AccessUser? user)
    {
        var first = operations.FirstOrDefault(operation => operation is SetNodeAcl || IsAdminOf(operation.Path, user));
        return first is null
            ? null
            : new AuditSubject(
                first.Path,
                string.Join(", ", operations.Select(operation => $"{GetName(operation)} {operation.Path}"))
            );
    }

    /// <summary>Does the same for the operations of the API. It converts them only if they are administrative.</summary>
    public static AuditSubject? Describe(IReadOnlyList<NodeOperation> operations, AccessUser? user) =>
        operations.Any(operation => IsAdminOf(TreeMapper.GetPath(operation), user))
            ? Describe(TreeMapper.ToCommand(operations).Operations, user)
            : null;

    private static bool IsAdminOf(string path, AccessUser? user) => user?.HasPermission(Permission.Admin, path) == true;

    private static string GetName(TreeOperation operation) =>
        operation switch
        {
            CreateNode => "create",
            SetNodeData => "update",
            SetNodeAcl => "updateAcl",
            DeleteNode => "delete",
            _ => "check",
        };
}
