namespace Ordo.StateMachine.Tests;

/// <summary>
/// Tracks which idempotency keys still take memory, for <see cref="ReferenceStateModel"/>. An expired key counts
/// against the limits until it is swept.
/// </summary>
internal sealed class ReferenceKeyMemoryModel(StateLimits limits)
{
    public const int BytesPerKey = 64;

    private const int BytesPerQueue = 768;

    private readonly List<Key> _keys = [];

    public int Count => _keys.Count;

    public bool IsFull => Count >= limits.MaxIdempotencyKeys;

    public long SizeBytes => (BytesPerKey * Count) + (BytesPerQueue * OldestKeyOfEachQueue.Count());

    private IEnumerable<Key> OldestKeyOfEachQueue => _keys.DistinctBy(key => key.Queue);

    /// <summary>Adds a key. Keys share a queue if their retentions have the same number of binary digits.</summary>
    /// <param name="scope">The name of a sequence, or a slash and the name of a topic.</param>
    public void Add(string scope, long timeMs, long retentionMs) =>
        _keys.Add(new Key((scope, Convert.ToString(retentionMs, toBase: 2).Length), timeMs + retentionMs));

    public void RemoveScope(string scope) => _keys.RemoveAll(key => key.Queue.Scope == scope);

    /// <summary>Removes a few expired keys. It stays with one queue while its oldest key has expired.</summary>
    public void Sweep(long timeMs)
    {
        Key? removed = null;
        for (var i = 0; i < limits.MaxIdempotencyKeysExpiredPerCommand; i++)
        {
            removed = OldestKeyOfEachQueue
                .Where(key => key.ExpiresAtMs <= timeMs)
                .OrderBy(key => key.Queue != removed?.Queue)
                .ThenBy(key => key.ExpiresAtMs)
                .ThenBy(key => key.Queue.Scope, StringComparer.Ordinal)
                .ThenBy(key => key.Queue.RetentionDigits)
                .FirstOrDefault();
            if (removed is null)
            {
                return;
            }

            _keys.Remove(removed);
        }
    }

    private sealed record Key((string Scope, int RetentionDigits) Queue, long ExpiresAtMs);
}
