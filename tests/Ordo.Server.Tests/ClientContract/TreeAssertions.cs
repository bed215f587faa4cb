using System.Text;
using Ordo.Client;

namespace Ordo.Server.Tests.ClientContract;

internal static class TreeAssertions
{
    public static NodeOptions WithParents { get; } = new() { CreateParents = true };

    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    /// <summary>Creates empty nodes in one transaction, and returns its position.</summary>
    public static async Task<long> CreateAllAsync(this IOrdoClient client, params IEnumerable<string> paths)
    {
        var results = await client.CommitAsync(
            [.. paths.Select(path => NodeOperation.Create(path))],
            cancellationToken: Cancellation
        );
        return results[0].Metadata!.CreatedPosition;
    }

    public static IAsyncEnumerator<NodeChangeSet> StartWatch(
        this IOrdoClient client,
        string path,
        long? after,
        bool recursive = true
    ) => client.GetNode(path).WatchAsync(recursive, after, Cancellation).GetAsyncEnumerator(Cancellation);

    /// <summary>Returns the next item as "missed", or as a text such as "Created /a, Deleted /b".</summary>
    public static async Task<string> NextAsync(this IAsyncEnumerator<NodeChangeSet> watch)
    {
        Assert.True(await watch.MoveNextAsync().AsTask().WaitAsync(Eventually.DefaultTimeout, Cancellation));
        return watch.Current.Missed
            ? "missed"
            : string.Join(", ", watch.Current.Changes.Select(change => $"{change.Kind} {change.Path}"));
    }

    public static async Task AssertRejectedAsync(OrdoErrorCode code, Task call, string messagePart = "")
    {
        var rejection = await Assert.ThrowsAsync<OrdoRejectedException>(() => call);
        Assert.Equal(code, rejection.ErrorCode);
        Assert.Contains(messagePart, rejection.Message, StringComparison.Ordinal);
    }
}
