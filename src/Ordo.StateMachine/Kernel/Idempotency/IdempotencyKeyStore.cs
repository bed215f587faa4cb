using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What is stored under an idempotency key.</summary>
/// <param name="Fingerprint">Distinguishes a retry from a different request with the same key.</param>
/// <param name="First">The first issued ID or offset, from which the module rebuilds the result.</param>
/// <param name="ExpiresAtMs">The cluster time at which the key expires, in Unix milliseconds.</param>
internal readonly record struct IdempotencyRecord(ulong Fingerprint, long First, long ExpiresAtMs);

/// <summary>Keeps the idempotency keys of plain sequences and topics in the history, until they expire.</summary>
internal sealed class IdempotencyKeyStore(HistoryModule history, QuotaTable quotas)
{
    private const int MaxValueBytes = 20;

    private readonly ByteWriter _values = new();

    /// <summary>An upper bound for what one more key adds to the usage.</summary>
    public static QuotaUsage UsagePerKey { get; } =
        UsageBucket.GetUsage(HistoryCounts.One(HistoryTable.ExpiringKeys), MaxValueBytes);

    /// <summary>Returns a rejection if this many keys might exceed the quota, or null if they fit.</summary>
    public CommandResult? CheckQuota(int keyCount, CommandContext context) =>
        keyCount == 0 ? null : quotas.CheckQuota(QuotaResource.Keys, context.User, UsagePerKey.Times(keyCount));

    /// <summary>Returns the record of a key, or null if the key is null, unknown or expired.</summary>
    public IdempotencyRecord? Find(string scope, KeyDigest? key, long timeMs)
    {
        if (key is null || history.FindExpiringKey(scope, key.Value, timeMs) is not { } item)
        {
            return null;
        }

        var reader = new ByteReader(item.Value.Span);
        var record = new IdempotencyRecord(reader.ReadVarUInt64(), (long)reader.ReadVarUInt64(), item.Stamp);
        return reader.IsFullyConsumed
            ? record
            : throw new HistoryReadException($"An idempotency key of '{scope}' is malformed.");
    }

    /// <summary>
    /// Stores keys, and returns the cluster time at which they expire. The keys must be distinct and not stored yet.
    /// </summary>
    /// <param name="step">
    /// The distance between the IDs of consecutive keys. For example, if <paramref name="first"/> is 10 and the step is
    /// 5, the keys get 10, 15, 20 and so on.
    /// </param>
    public long Add(
        string scope,
        ReadOnlySpan<KeyDigest> keys,
        ulong fingerprint,
        long first,
        long retentionMs,
        CommandContext context,
        long step = 1
    )
    {
        _values.Clear();
        Span<Range> ranges = stackalloc Range[keys.Length];
        for (var i = 0; i < ranges.Length; i++)
        {
            var start = _values.Length;
            _values.WriteVarUInt64(fingerprint);
            _values.WriteVarUInt64((ulong)(first + (i * step)));
            ranges[i] = start.._values.Length;
        }

        return history.AddExpiringKeys(scope, keys, retentionMs, _values.WrittenMemory, ranges, context);
    }
}
