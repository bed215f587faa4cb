using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.FlowControl;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Builds replies from the tree as one caller may see it at one log position.</summary>
internal sealed class TreeRead(TreeVersion tree, ulong position, TreeAccess access)
{
    /// <summary>The limit for a subtree and for a list of changes. By default, gRPC clients accept 4 MiB.</summary>
    private const int MaxReplyBytes = 3 * 1024 * 1024;

    /// <summary>Once a list of changes has this size, it ends with the current transaction.</summary>
    private const int ChangePageBytes = 256 * 1024;

    /// <summary>The estimated memory of one node of a subtree, as objects and as JSON, without its data.</summary>
    private const int BytesPerNode = 2048;

    public OperationResult<Node> Get(string path)
    {
        var status = access.Read(tree, path, NodePermissions.Read, out var node);
        return node is null ? TreeErrors.FromRead(status, path) : DescribeWithContent(node);
    }

    public OperationResult<Node> GetMetadata(string path)
    {
        if (!access.MayReadStat(path))
        {
            return TreeErrors.FromRead(CommandStatus.NodeAccessDenied, path);
        }

        return tree.Find(path) is { } node ? TreeMapper.ToNode(node, position) : TreeErrors.NodeNotFound(path);
    }

    /// <param name="tryReserve">Replaces the bytes reserved for the reply. Returns false if too few are free.</param>
    public OperationResult<GetSubtreeResponse> GetSubtree(string path, Func<long, bool> tryReserve)
    {
        var root = Get(path);
        return root.IsError ? root.Error : AddDescendants(new() { Nodes = { root.Value } }, tryReserve);
    }

    public OperationResult<ListChildrenResponse> ListChildren(ListChildrenRequest request)
    {
        if (access.Read(tree, request.Path, NodePermissions.Read, out _) is not CommandStatus.Ok and var status)
        {
            return TreeErrors.FromRead(status, request.Path);
        }

        if (request.IncludeSubtrees)
        {
            var reply = new SubtreePathRead(tree, access).ReadPage(request);
            reply.Position = position;
            return reply;
        }

        var page = Page.Take(tree.EnumerateChildren(request.Path, request.After), request.Limit, name => name);
        return new ListChildrenResponse
        {
            Children = { page.Items },
            Position = position,
            NextAfter = page.NextAfter,
        }.WithoutEmptyFields();
    }

    public OperationResult<WatchNodeResponse> ReadChanges(
        RecentTreeChanges recent,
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
        if (after is null || after > position || recent.ReadAfter(after.Value, path, isRecursive) is not { } changes)
        {
            return CreateMissedReply();
        }

        return CreatePage(changes.TakeWhile(entry => entry.Position <= position).Where(IsVisible));
    }

    private bool IsVisible(RecordedChange entry) =>
        access.MayRead(entry.Change.Path) && (entry.RestrictedPath is null || access.BypassesAcl(entry.RestrictedPath));

    private WatchNodeResponse CreatePage(IEnumerable<RecordedChange> entries)
    {
        var reply = new WatchNodeResponse { Position = position };
        var bytes = 0;
        foreach (var entry in entries)
        {
            var change = TreeMapper.ToChange(entry.Change, entry.Position);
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

    private WatchNodeResponse CreateMissedReply() => new() { Position = position, Missed = true };

    /// <summary>Makes a breadth-first search, with the reply's list of nodes as the queue.</summary>
    private OperationResult<GetSubtreeResponse> AddDescendants(GetSubtreeResponse reply, Func<long, bool> tryReserve)
    {
        var bytes = reply.CalculateSize();
        for (var i = 0; i < reply.Nodes.Count; i++)
        {
            // Reserve first, so that a caller without free memory is rejected before the children are built.
            var childCount = Math.Min(reply.Nodes[i].Metadata.ChildCount, TreeRules.MaxNodesPerRead);
            if (childCount > 0 && !tryReserve((reply.Nodes.Count + childCount) * BytesPerNode))
            {
                return FlowController.BusyError;
            }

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

                if (bytes > MaxReplyBytes || reply.Nodes.Count > TreeRules.MaxNodesPerRead)
                {
                    return new OperationError(
                        OrdoErrorCode.Rejected,
                        $"The subtree {TreeErrors.Quote(reply.Nodes[0].Path)} exceeds 3 MiB or "
                            + $"{TreeRules.MaxNodesPerRead:N0} nodes, the limit for one read. "
                            + "List its children, and read them separately."
                    );
                }
            }
        }

        return reply;
    }

    private Node DescribeWithContent(TreeNode node)
    {
        var description = TreeMapper.ToNode(node, position);
        description.Data = UnsafeByteOperations.UnsafeWrap(node.Data); // The bytes of a node never change.
        description.Acl.AddRange(access.GetVisibleAcl(node).Select(TreeMapper.ToAclEntry));
        return description;
    }
}
