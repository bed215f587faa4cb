using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>A child of a node.</summary>
/// <param name="SubtreePaths">
/// The child and all its descendants, depth first. It is empty if the child has to be listed on its own.
/// </param>
internal sealed record ListedChild(string Path, IReadOnlyList<string> SubtreePaths);

/// <summary>Some children of a node.</summary>
/// <param name="NextAfter">The name after which the next page starts, or empty if this page is the last.</param>
internal sealed record ListedPage(string Path, IReadOnlyList<ListedChild> Children, long Position, string NextAfter);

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

    public async Task<ListedPage> ReadPageAsync(string path, string after = "")
    {
        var request = new ListChildrenRequest
        {
            Path = path,
            After = after,
            IncludeSubtrees = true,
        };
        var page = await readPage(request).ConfigureAwait(false);
        var prefix = $"{path.TrimEnd('/')}/";
        var subtrees = page.SubtreePaths.ToLookup(item => item[prefix.Length..].Split('/', 2)[0]);
        var children = page.Children.Select(name => new ListedChild(prefix + name, [.. subtrees[name]]));
        return new ListedPage(path, [.. children], (long)page.Position, page.NextAfter);
    }

    /// <summary>Returns the paths of a node's descendants, depth first. It holds one page for each level.</summary>
    /// <param name="deniedPaths">Receives the nodes whose children the user may not list.</param>
    /// <returns>Groups of paths. No request is needed between the paths of one group.</returns>
    public async IAsyncEnumerable<List<string>> ListPathsAsync(ListedPage firstPage, List<string> deniedPaths)
    {
        var page = firstPage;
        while (page is not null)
        {
            List<string> paths = [];
            foreach (var child in page.Children)
            {
                if (child.SubtreePaths.Count > 0)
                {
                    paths.AddRange(child.SubtreePaths);
                }
                else if (await TryReadPageAsync(child.Path, "", deniedPaths).ConfigureAwait(false) is { } below)
                {
                    yield return [.. paths, child.Path];
                    paths = [];
                    await foreach (var group in ListPathsAsync(below, deniedPaths).ConfigureAwait(false))
                    {
                        yield return group;
                    }
                }
            }

            yield return paths;
            page =
                page.NextAfter.Length > 0
                    ? await TryReadPageAsync(page.Path, page.NextAfter, deniedPaths).ConfigureAwait(false)
                    : null;
        }
    }

    /// <summary>Returns null if the node has been deleted, and an empty page if access is denied.</summary>
    private async Task<ListedPage?> TryReadPageAsync(string path, string after, List<string> deniedPaths)
    {
        try
        {
            return await ReadPageAsync(path, after).ConfigureAwait(false);
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NodeNotFound)
        {
            return null;
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NodeAccessDenied)
        {
            deniedPaths.Add(path);
            return new ListedPage(path, Children: [], Position: 0, NextAfter: "");
        }
    }
}
