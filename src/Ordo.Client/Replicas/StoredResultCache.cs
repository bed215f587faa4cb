using System.Text.Json.Serialization;

namespace Ordo.Client;

/// <summary>The result of a command that was submitted with an idempotency key.</summary>
/// <param name="Offset">The offset of the command.</param>
/// <param name="KeyHash">
/// The hash of the idempotency key. Lookups also compare it, because a topic that was removed and created again reuses
/// offsets.
/// </param>
/// <param name="Data">The serialized result, or null if it cannot be serialized.</param>
internal sealed record StoredCommandResult(long Offset, string KeyHash, byte[]? Data)
{
    /// <summary>
    /// The result object itself, as a fallback if it cannot be serialized or deserialized. It is not saved in
    /// checkpoints, so only a replica that applied the command has it.
    /// </summary>
    [JsonIgnore]
    public object? Unserialized { get; init; }
}

[JsonSerializable(typeof(StoredCommandResult[]), TypeInfoPropertyName = "Results")]
internal sealed partial class StoredResultJsonContext : JsonSerializerContext;

/// <summary>The results of the newest commands with an idempotency key. It is not thread-safe.</summary>
/// <remarks>
/// For each idempotency key, the cluster stores the command's offset but not its result. Every replica therefore
/// records the results and includes them in checkpoints. A retry then gets the original result in any process. A result
/// is serialized immediately, because it may refer to a part of the state that later commands change.
/// </remarks>
internal sealed class StoredResultCache(VerifyingJsonSerializer serializer, int maxCount)
{
    private const int MaxBytes = 8 * 1024 * 1024;

    private readonly Queue<StoredCommandResult> _resultsOldestFirst = new();
    private readonly Dictionary<long, StoredCommandResult> _byOffset = [];
    private readonly Dictionary<string, (int PinCount, StoredCommandResult? Result)> _pinsByKeyHash = [];
    private long _totalBytes;

    public IEnumerable<StoredCommandResult> All => _resultsOldestFirst;

    public void ReplaceAll(IEnumerable<StoredCommandResult> results)
    {
        _resultsOldestFirst.Clear();
        _byOffset.Clear();
        _totalBytes = 0;
        foreach (var result in results)
        {
            Add(result);
        }
    }

    /// <summary>
    /// Protects the next result for this idempotency key from eviction, until <see cref="Unpin"/> is called.
    /// </summary>
    public void Pin(string keyHash)
    {
        var (pinCount, result) = _pinsByKeyHash.GetValueOrDefault(keyHash);
        _pinsByKeyHash[keyHash] = (pinCount + 1, result);
    }

    public void Unpin(string keyHash)
    {
        _pinsByKeyHash.Remove(keyHash, out var pin);
        if (pin.PinCount > 1)
        {
            _pinsByKeyHash[keyHash] = (pin.PinCount - 1, pin.Result);
        }
    }

    /// <summary>
    /// Records a result. If serialization fails, this method keeps the result object instead of throwing, because the
    /// command has already been applied.
    /// </summary>
    public void Add(long offset, string keyHash, object? result)
    {
        StoredCommandResult stored;
        try
        {
            stored = new StoredCommandResult(offset, keyHash, serializer.Serialize(result));
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            stored = new StoredCommandResult(offset, keyHash, Data: null) { Unserialized = result };
        }

        Add(stored);
        if (_pinsByKeyHash.TryGetValue(keyHash, out var pin))
        {
            _pinsByKeyHash[keyHash] = (pin.PinCount, stored with { Unserialized = result });
        }
    }

    public bool TryGet(long offset, string keyHash, out object? result)
    {
        var pinned = _pinsByKeyHash.GetValueOrDefault(keyHash).Result;
        var isPinned = pinned?.Offset == offset;
        var stored = isPinned ? pinned : _byOffset.GetValueOrDefault(offset);
        if (stored is null || stored.KeyHash != keyHash)
        {
            result = null;
            return false;
        }

        if (stored.Data is not null && TryDeserialize(stored.Data, out result))
        {
            return true;
        }

        result = stored.Unserialized;
        return isPinned || result is not null;
    }

    private bool TryDeserialize(byte[] data, out object? result)
    {
        try
        {
            result = serializer.Deserialize(data);
            return true;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            result = null; // Deserialization can fail if a different version of the application serialized the result.
            return false;
        }
    }

    private void Add(StoredCommandResult result)
    {
        _resultsOldestFirst.Enqueue(result);
        _byOffset[result.Offset] = result;
        _totalBytes += result.Data?.Length ?? 0;
        while (_resultsOldestFirst.Count > maxCount || (_totalBytes > MaxBytes && _resultsOldestFirst.Count > 1))
        {
            var oldest = _resultsOldestFirst.Dequeue();
            _byOffset.Remove(oldest.Offset);
            _totalBytes -= oldest.Data?.Length ?? 0;
        }
    }
}
