namespace Ordo.Client.Tests.Replicas;

public sealed class StoredResultsTests
{
    [Fact]
    public void Any_serializer_failure_keeps_the_original_result()
    {
        var results = new StoredResults(() => throw new InvalidOperationException(), maxCount: 1);
        results.Add(offset: 1, "a", "result");
        Assert.True(results.TryGet(offset: 1, "a", out var result));
        Assert.Equal("result", result);
    }

    [Fact]
    public void An_evicted_result_is_kept_until_its_last_caller_has_finished()
    {
        var results = new StoredResults(() => new FieldSerializer(typeof(int), GetType().Assembly), maxCount: 1);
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
