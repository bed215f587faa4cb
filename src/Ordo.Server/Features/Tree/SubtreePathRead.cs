using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Builds one page of a node's children, together with the paths in their subtrees.</summary>
/// <remarks>It reveals only what the caller could learn by listing the children of each node.</remarks>
internal sealed class SubtreePathRead(TreeVersion tree, TreeAccess access)
{
    /// <summary>Bounds the time and the size of a page. It is enough for about 3,000 nodes with short paths.</summary>
    private const int MaxCost = 256 * 1024;

    /// <summary>Visiting a node costs this much, plus the length of its path and the size of its ACL.</summary>
    private const int CostPerNode = 64;

    private int _cost;

    public ListChildrenResponse ReadPage(ListChildrenRequest request)
    {
        var reply = new ListChildrenResponse();
        foreach (var name in tree.EnumerateChildren(request.Path, request.After))
        {
            if (reply.Children.Count == Page.GetSize(request.Limit))
            {
                reply.NextAfter = reply.Children[^1];
                break;
            }

            List<string> paths = [];
            if (TryCollect($"{request.Path.TrimEnd('/')}/{name}", paths))
            {
                reply.SubtreePaths.AddRange(paths);
            }
            else if (_cost > MaxCost && reply.Children.Count > 0)
            {
                // This subtree may fit at the start of the next page.
                reply.NextAfter = reply.Children[^1];
                break;
            }

            reply.Children.Add(name);
        }

        return reply;
    }

    /// <summary>Returns false if the page is full, or if the caller may not list a node of the subtree.</summary>
    private bool TryCollect(string path, List<string> paths)
    {
        var node = tree.Find(path)!;
        _cost += CostPerNode + path.Length + node.Acl.SizeBytes;
        if (_cost > MaxCost || !access.MayRead(path) || !access.IsAllowedByAcl(node, NodePermissions.Read))
        {
            return false;
        }

        paths.Add(path);
        return node.Stat.ChildCount == 0
            || tree.EnumerateChildren(path).All(name => TryCollect($"{path}/{name}", paths));
    }
}
