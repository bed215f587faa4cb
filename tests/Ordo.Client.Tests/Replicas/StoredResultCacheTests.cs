using System.Text.Json;

namespace Ordo.Client.Tests.Replicas;

public sealed class StoredResultCacheTests
{
    private static readonly VerifyingJsonSerializer IntegerSerializer = new(
        JsonSerializerOptions.Default.GetTypeInfo(typeof(int))
    );

    [Fact]
    public void Any_serializer_failure_keeps_the_original_result()
    {
        var results = new StoredResultCache(IntegerSerializer, maxCount: 1);
        results.Add(offset: 1, "a", "result");
        Assert.True(results.TryGet(offset: 1, "a", out var result));
        Assert.Equal("result", result);
    }

    [Fact]
    public void Evicted_result_is_retained_until_it_is_unpinned()
    {
        var results = new StoredResultCache(IntegerSerializer, maxCount: 1);
        results.Pin("a");
        results.Pin("a");
        results.Add(offset: 1, "a", 10);
        results.Add(offset: 2, "b", 20);

        results.Unpin("a");
        Assert.True(results.TryGet(offset: 1, "a", out var result));
        Assert.Equal(10, result);
        results.Unpin("a");
        Assert.False(results.TryGet(offset: 1, "a", out _));
    }
}
