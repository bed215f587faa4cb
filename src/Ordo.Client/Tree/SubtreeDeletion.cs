using static Ordo.Client.Rejections;

namespace Ordo.Client;

/// <summary>Deletes the descendants of a node in few transactions.</summary>
/// <remarks>
/// A transaction deletes only whole subtrees. If a node may not be deleted, its descendants therefore stay as well.
/// </remarks>
internal sealed class SubtreeDeletion(OrdoClient client, LockFence? fence, CancellationToken cancellationToken)
{
    /// <summary>So many deletions fit in one request, even with the longest paths.</summary>
    private const int DeletionsPerTransaction = 200;

    public async Task DeleteDescendantsAsync(string path)
    {
        var lister = new SubtreeLister(client, cancellationToken);
        var after = "";
        do
        {
            var page = await lister.ReadPageAsync(path, after).ConfigureAwait(false);
            await DeleteInBatchesAsync(page.Children).ConfigureAwait(false);
            after = page.NextAfter;
        } while (after.Length > 0);
    }

    private async Task DeleteInBatchesAsync(IReadOnlyList<ListedChild> children)
    {
        List<ListedChild> batch = [];
        var deletionCount = 0;
        foreach (var child in children)
        {
            // A child without a listed subtree joins a batch too, because most nodes are leaves.
            var size = Math.Max(child.SubtreePaths.Count, 1);
            if (batch.Count > 0 && deletionCount + size > DeletionsPerTransaction)
            {
                await DeleteAsync(batch).ConfigureAwait(false);
                batch = [];
                deletionCount = 0;
            }

            batch.Add(child);
            deletionCount += size;
        }

        if (batch.Count > 0)
        {
            await DeleteAsync(batch).ConfigureAwait(false);
        }
    }

    private static IEnumerable<string> GetPathsBottomUp(ListedChild child) =>
        child.SubtreePaths.Reverse().DefaultIfEmpty(child.Path);

    /// <summary>Halves a batch that fails, until each child that needs several transactions is alone.</summary>
    private async Task DeleteAsync(List<ListedChild> batch)
    {
        if (await TryDeleteTogetherAsync(batch).ConfigureAwait(false))
        {
            return;
        }

        // Without any subtree, halving would rarely help. A member of an earlier version sends none.
        if (batch.Count == 1 || batch.TrueForAll(child => child.SubtreePaths.Count == 0))
        {
            foreach (var child in batch)
            {
                var node = new NodeHandle(client, child.Path, fence);
                await node.DeleteRecursiveAsync(cancellationToken).ConfigureAwait(false);
            }

            return;
        }

        await DeleteAsync(batch[..(batch.Count / 2)]).ConfigureAwait(false);
        await DeleteAsync(batch[(batch.Count / 2)..]).ConfigureAwait(false);
    }

    private async Task<bool> TryDeleteTogetherAsync(List<ListedChild> batch)
    {
        List<NodeOperation> deletions =
        [
            .. batch.SelectMany(GetPathsBottomUp).Select(path => NodeOperation.Delete(path)),
        ];
        if (deletions.Count > DeletionsPerTransaction)
        {
            return false;
        }

        var commit = client.CommitAsync(deletions, fence, cancellationToken);
        return await TryAsync(
                commit,
                OrdoErrorCode.NotEmpty,
                OrdoErrorCode.NodeNotFound,
                OrdoErrorCode.NodeAccessDenied
            )
            .ConfigureAwait(false);
    }
}
