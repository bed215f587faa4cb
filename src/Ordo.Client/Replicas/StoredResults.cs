using System.Text.Json.Serialization;

namespace Ordo.Client;

/// <summary>The result of a command that was submitted with an idempotency key.</summary>
/// <param name="Offset">The offset of the command.</param>
/// <param name="KeyHash">Identifies the key, because an offset alone may belong to a recreated topic.</param>
/// <param name="Data">The serialized result, or null if it cannot be serialized.</param>
internal sealed record StoredResult(long Offset, string KeyHash, byte[]? Data)
{
    /// <summary>A result that cannot be serialized. Only replicas that applied the command have it.</summary>
    [JsonIgnore]
    public object? Unserialized { get; init; }
}

/// <summary>The results of the newest commands with an idempotency key. It is not thread-safe.</summary>
/// <remarks>
/// The cluster stores only the offset for a key. Every replica records the results, and checkpoints include them, so
/// that a retry gets the original result from any process. A result is serialized at once, because it may refer to a
/// part of the state that later commands change.
/// </remarks>
internal sealed class StoredResults(Func<FieldSerializer> createSerializer, int maxCount)
{
    private const int MaxBytes = 8 * 1024 * 1024;

    private readonly Lazy<FieldSerializer> _serializer = new(createSerializer);
    private readonly Queue<StoredResult> _oldestFirst = new();
    private readonly Dictionary<long, StoredResult> _byOffset = [];
    private long _bytes;

    public IEnumerable<StoredResult> All => _oldestFirst;

    public void Load(IEnumerable<StoredResult> results)
    {
        _oldestFirst.Clear();
        _byOffset.Clear();
        _bytes = 0;
        foreach (var result in results)
        {
            Add(result);
        }
    }

    public void Add(long offset, string keyHash, object? result)
    {
        try
        {
            Add(new StoredResult(offset, keyHash, _serializer.Value.Serialize(result)));
        }
        catch (NotSupportedException)
        {
            Add(new StoredResult(offset, keyHash, Data: null) { Unserialized = result });
        }
    }

    public bool TryGet(long offset, string keyHash, out object? result)
    {
        result = null;
        if (!_byOffset.TryGetValue(offset, out var stored) || stored.KeyHash != keyHash)
        {
            return false;
        }

        try
        {
            result = stored.Data is null ? stored.Unserialized : _serializer.Value.Deserialize(stored.Data);
            return stored.Data is not null || result is not null;
        }
        catch (System.Text.Json.JsonException)
        {
            return false; // Another version of the application stored it.
        }
    }

    private void Add(StoredResult result)
    {
        _oldestFirst.Enqueue(result);
        _byOffset[result.Offset] = result;
        _bytes += result.Data?.Length ?? 0;
        while (_oldestFirst.Count > maxCount || (_bytes > MaxBytes && _oldestFirst.Count > 1))
        {
            var oldest = _oldestFirst.Dequeue();
            _byOffset.Remove(oldest.Offset);
            _bytes -= oldest.Data?.Length ?? 0;
        }
    }
}
