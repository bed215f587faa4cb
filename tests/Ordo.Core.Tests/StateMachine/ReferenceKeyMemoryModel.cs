namespace Ordo.StateMachine.Tests;

/// <summary>
/// Tracks which idempotency keys still take memory, for <see cref="ReferenceStateModel"/>. An expired key counts
/// against the limits until it is swept.
/// </summary>
internal sealed class ReferenceKeyMemoryModel
{
    public const int BytesPerKey = 2;
    public const int BytesPerBucket = 512;

    private readonly List<(string Scope, long BucketEndMs)> _keys = [];

    public long Count => _keys.Count;

    public long SizeBytes => (BytesPerKey * Count) + (BytesPerBucket * _keys.Distinct().Count());

    /// <summary>Adds a key. Its bucket spans the largest power of two within an eighth of the retention.</summary>
    /// <param name="scope">The name of a sequence, or a slash and the name of a topic.</param>
    public void Add(string scope, long timeMs, long retentionMs)
    {
        var bucketMs = 1L << (Convert.ToString(retentionMs / 8, toBase: 2).Length - 1);
        _keys.Add((scope, (timeMs + retentionMs + bucketMs - 1) / bucketMs * bucketMs));
    }

    public void RemoveScope(string scope) => _keys.RemoveAll(key => key.Scope == scope);

    public void Sweep(long timeMs) => _keys.RemoveAll(key => key.BucketEndMs <= timeMs);
}
