using System.Diagnostics;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>The part of <see cref="CommandErrors"/> for the tree. Each message names the path.</summary>
internal static class TreeErrors
{
    /// <summary>Returns null if the status belongs to another feature.</summary>
    public static OperationError? Find(in CommandResult result, Command command)
    {
        if (result.Payload is not FailedTreeOperation { Index: var index })
        {
            return null;
        }

        var operations = ((UpdateTreeCommand)command).Operations;
        var error = Create(result.Status, operations[index].Path, isCreation: operations[index] is CreateNode);
        return operations.Count == 1
            ? error
            : error with
            {
                Message = $"Operation {index + 1} of {operations.Count} failed, so nothing changed. {error.Message}",
            };
    }

    public static OperationError FromRead(CommandStatus status, string path) => Create(status, path, isCreation: false);

    public static OperationError NodeNotFound(string path) =>
        new(OrdoErrorCode.NodeNotFound, $"There is no node {Quote(path)}.");

    public static string DescribeInvalidPath(string path) =>
        $"Invalid path {Quote(path)}. Use a path such as /app/config, of at most {TreePath.MaxBytes} bytes and "
        + $"{TreePath.MaxDepth} levels, without a trailing slash. A name cannot be empty, '.' or '..', or contain "
        + "control characters or characters such as emoji.";

    public static string Quote(string path) =>
        path.Length <= ResourceNameRules.MaxLength ? $"'{path}'" : ClientInputText.QuoteAndTruncate(path);

    private static OperationError Create(CommandStatus status, string path, bool isCreation) =>
        status switch
        {
            CommandStatus.NodeNotFound when isCreation => new(
                OrdoErrorCode.NodeNotFound,
                $"The parent of {Quote(path)} does not exist. Create the parent first. In the CLI, use --parents."
            ),
            CommandStatus.NodeNotFound => NodeNotFound(path),
            CommandStatus.NodeExists => new(
                OrdoErrorCode.AlreadyExists,
                $"The node {Quote(path)} already exists. Update it, or choose another path."
            ),
            CommandStatus.NodeVersionMismatch => new(
                OrdoErrorCode.VersionMismatch,
                $"The node {Quote(path)} does not have the expected version. Read the node again, and then retry."
            ),
            CommandStatus.NodeNotEmpty => new(
                OrdoErrorCode.NotEmpty,
                $"The node {Quote(path)} has children. Delete them first, or delete the node recursively."
            ),
            CommandStatus.NodeAccessDenied => new(
                OrdoErrorCode.NodeAccessDenied,
                $"Access to {Quote(path)} is denied. Check that the user has a permission on the path, and that the "
                    + "ACL allows the request for world:anyone. The parent's ACL applies to a creation or deletion."
            ),
            CommandStatus.ParentIsEphemeral or CommandStatus.NodeIsBuiltIn or CommandStatus.TooManyEphemerals => new(
                OrdoErrorCode.Rejected,
                DescribeBrokenRule(status, path)
            ),
            _ => new(OrdoErrorCode.Invalid, DescribeBrokenRule(status, path)),
        };

    private static string DescribeBrokenRule(CommandStatus status, string path) =>
        status switch
        {
            CommandStatus.InvalidPath => DescribeInvalidPath(path),
            CommandStatus.ParentIsEphemeral =>
                $"The parent of {Quote(path)} is ephemeral, so it cannot have children. Choose another parent.",
            CommandStatus.InvalidAcl =>
                $"Invalid ACL for {Quote(path)}. Use 1 to {TreeRules.MaxAclEntries} entries for world:anyone, "
                    + $"digest:USER:HASH or ip:ADDRESS, of at most {TreeRules.MaxAclBytes} bytes in total.",
            CommandStatus.InvalidNodeLifetime =>
                $"The node {Quote(path)} cannot be created in this mode. Give an ephemeral node a lease. A TTL "
                    + $"requires the mode 'ttl', and that mode requires a TTL of 1 to {TreeRules.MaxTtlMs} ms.",
            CommandStatus.NodeDataTooLarge =>
                $"The data for {Quote(path)} is too large. Store at most {TreeRules.MaxDataBytes} bytes in a node.",
            CommandStatus.NodeIsBuiltIn => $"The node {Quote(path)} is built in, so it cannot be deleted.",
            CommandStatus.TooManyEphemerals =>
                $"The node {Quote(path)} cannot be created, because a lease can have at most "
                    + $"{TreeRules.MaxEphemeralsPerLease} ephemeral nodes, whose paths have at most "
                    + $"{TreeRules.MaxEphemeralPathBytesPerLease} bytes and "
                    + $"{TreeRules.MaxAncestors} distinct ancestors in total. Delete some of them, or use "
                    + "another lease.",
            _ => throw new UnreachableException($"{status} is not an error of the tree."),
        };
}
