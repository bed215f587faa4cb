using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>A child of a node.</summary>
/// <param name="SubtreePaths">
/// The child and all its descendants, depth first. It is empty if the child has to be listed on its own.
/// </param>
internal sealed record ListedChild(string Path, IReadOnlyList<string> SubtreePaths);

/// <summary>Lists the paths in a subtree of any size, with few requests.</summary>
/// <remarks>
/// A member sends the subtrees of the children along with their names. It omits those that are large or partly hidden,
/// and a member of an earlier version omits all of them.
/// </remarks>
internal sealed class SubtreeLister(Func<ListChildrenRequest, Task<ListChildrenResponse>> readPage)
{
    public SubtreeLister(OrdoClient client, CancellationToken cancellationToken)
        : this(request =>
            client.ReadInvoker.InvokeReadAsync(
                static (member, page, call) => member.Tree.ListChildrenAsync(page, call),
                request,
                cancellationToken
            )
        ) { }

    /// <summary>Returns all children of a node, and the position of the first page.</summary>
    public async Task<(List<ListedChild> Children, long Position)> ListChildrenAsync(string path)
    {
        var prefix = $"{path.TrimEnd('/')}/";
        List<ListedChild> children = [];
        long? position = null;
        var after = "";
        do
        {
            var request = new ListChildrenRequest
            {
                Path = path,
                After = after,
                IncludeSubtrees = true,
            };
            var page = await readPage(request).ConfigureAwait(false);
            var subtrees = page.SubtreePaths.ToLookup(item => item[prefix.Length..].Split('/', 2)[0]);
            children.AddRange(page.Children.Select(name => new ListedChild(prefix + name, [.. subtrees[name]])));
            position ??= (long)page.Position;
            after = page.NextAfter;
        } while (after.Length > 0);

        return (children, position.Value);
    }

    /// <summary>Returns the paths of the children and of all their descendants, depth first.</summary>
    /// <param name="deniedPaths">Receives the nodes whose children the user may not list.</param>
    /// <returns>Groups of paths. No request is needed between the paths of one group.</returns>
    public async IAsyncEnumerable<List<string>> ListPathsAsync(List<ListedChild> children, List<string> deniedPaths)
    {
        var pending = new Stack<ListedChild>(Enumerable.Reverse(children));
        List<string> paths = [];
        while (pending.TryPop(out var child))
        {
            if (child.SubtreePaths.Count > 0)
            {
                paths.AddRange(child.SubtreePaths);
                continue;
            }

            yield return paths;
            paths = [];
            try
            {
                var listed = await ListChildrenAsync(child.Path).ConfigureAwait(false);
                listed.Children.Reverse();
                listed.Children.ForEach(pending.Push);
            }
            catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NodeNotFound)
            {
                continue; // The node was deleted after its parent was listed.
            }
            catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NodeAccessDenied)
            {
                deniedPaths.Add(child.Path);
            }

            paths.Add(child.Path);
        }

        yield return paths;
    }
}
