using Google.Protobuf;
using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>Builds replies from the tree as one caller may see it at one log position.</summary>
internal sealed class TreeRead(TreeVersion tree, ulong position, TreeAccess access)
{
    /// <summary>The limit for a subtree and for a list of changes. By default, gRPC clients accept 4 MiB.</summary>
    private const int MaxReplyBytes = 3 * 1024 * 1024;

    /// <summary>Once a list of changes has this size, it ends with the current transaction.</summary>
    private const int ChangePageBytes = 256 * 1024;

    public OperationResult<GetNodeReply> Get(GetNodeRequest request)
    {
        if (request.Scope == NodeScope.Stat)
        {
            return GetStat(request.Path);
        }

        var reply = new GetNodeReply { Position = position };
        var status = access.Read(tree, request.Path, NodePermissions.Read, out var node);
        if (node is null)
        {
            return status == CommandStatus.NodeNotFound ? reply : TreeErrors.FromRead(status, request.Path);
        }

        reply.Nodes.Add(DescribeWithContent(node));
        return request.Scope == NodeScope.Subtree ? AddDescendants(reply) : reply;
    }

    public OperationResult<ListChildrenReply> ListChildren(ListChildrenRequest request)
    {
        if (access.Read(tree, request.Path, NodePermissions.Read, out _) is not CommandStatus.Ok and var status)
        {
            return TreeErrors.FromRead(status, request.Path);
        }

        var limit = request.Limit == 0 ? RequestFields.MaxPageSize : (int)request.Limit;
        var names = tree.EnumerateChildren(request.Path, request.After).Take(limit + 1).ToList();
        return new ListChildrenReply
        {
            Names = { names.Take(limit) },
            Position = position,
            HasMore = names.Count > limit,
        };
    }

    public OperationResult<ReadChangesReply> ReadChanges(
        TreeHistory history,
        string path,
        bool isRecursive,
        ulong? after
    )
    {
        if (!access.MayRead(path))
        {
            return TreeErrors.FromRead(CommandStatus.NodeAccessDenied, path);
        }

        // The read is linearizable, so a position in the future must come from another cluster.
        if (after is null || after > position || history.ReadAfter(after.Value, path, isRecursive) is not { } changes)
        {
            return CreateMissedReply();
        }

        return CreatePage(changes.TakeWhile(entry => entry.Position <= position).Where(IsVisible));
    }

    private bool IsVisible(RecordedChange entry) =>
        access.MayRead(entry.Change.Path) && (entry.RestrictedPath is null || access.BypassesAcl(entry.RestrictedPath));

    private ReadChangesReply CreatePage(IEnumerable<RecordedChange> entries)
    {
        var reply = new ReadChangesReply { Position = position };
        var bytes = 0;
        foreach (var entry in entries)
        {
            var change = TreeMessages.ToEvent(entry.Change, entry.Position);
            if (bytes >= ChangePageBytes && change.Position != reply.Changes[^1].Position)
            {
                reply.Position = change.Position - 1;
                break;
            }

            reply.Changes.Add(change);
            bytes += CodedOutputStream.ComputeMessageSize(change);
        }

        // Only the end of a lease or a sweep can delete so many nodes that the paths do not fit in one reply.
        return bytes <= MaxReplyBytes ? reply : CreateMissedReply();
    }

    private ReadChangesReply CreateMissedReply() => new() { Position = position, Missed = true };

    private OperationResult<GetNodeReply> GetStat(string path)
    {
        if (!access.MayReadStat(path))
        {
            return TreeErrors.FromRead(CommandStatus.NodeAccessDenied, path);
        }

        var reply = new GetNodeReply { Position = position };
        if (tree.Find(path) is { } node)
        {
            reply.Nodes.Add(TreeMessages.ToDescription(node));
        }

        return reply;
    }

    /// <summary>Makes a breadth-first search, with the reply's list of nodes as the queue.</summary>
    private OperationResult<GetNodeReply> AddDescendants(GetNodeReply reply)
    {
        var bytes = reply.CalculateSize();
        for (var i = 0; i < reply.Nodes.Count; i++)
        {
            var parent = reply.Nodes[i].Path;
            foreach (var name in tree.EnumerateChildren(parent))
            {
                var child = tree.Find($"{parent.TrimEnd('/')}/{name}")!;
                if (access.MayRead(child.Path) && access.IsAllowedByAcl(child, NodePermissions.Read))
                {
                    reply.Nodes.Add(DescribeWithContent(child));
                    bytes += CodedOutputStream.ComputeMessageSize(reply.Nodes[^1]);
                }
                else
                {
                    // A hidden node counts too, so that the limit also bounds the time of the search.
                    bytes += child.Path.Length + child.Acl.SizeBytes;
                }

                if (bytes > MaxReplyBytes || reply.Nodes.Count > TreeRules.MaxOperations)
                {
                    return new OperationError(
                        OrdoErrorCode.InvalidNodeOperation,
                        $"The subtree {TreeErrors.Quote(reply.Nodes[0].Path)} exceeds 3 MiB or 12,000 nodes, "
                            + "the limit for one read. List its children, and read them separately."
                    );
                }
            }
        }

        return reply;
    }

    private NodeDescription DescribeWithContent(TreeNode node)
    {
        var description = TreeMessages.ToDescription(node);
        description.Data = UnsafeByteOperations.UnsafeWrap(node.Data); // The bytes of a node never change.
        description.Acl.AddRange(access.GetVisibleAcl(node).Select(TreeMessages.ToRule));
        return description;
    }
}
