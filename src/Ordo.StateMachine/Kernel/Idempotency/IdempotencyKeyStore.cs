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

    private readonly ByteWriter _value = new();

    /// <summary>An upper bound for what one more key adds to the usage.</summary>
    public static QuotaUsage UsagePerKey { get; } =
        UsageBucket.GetUsage(HistoryCounts.One(HistoryTable.ExpiringKeys), MaxValueBytes);

    /// <summary>Returns a rejection if the key would exceed the quota, or null if it fits or is empty.</summary>
    public CommandResult? CheckQuota(ReadOnlySpan<byte> key, CommandContext context) =>
        key.IsEmpty ? null : quotas.CheckQuota(QuotaResource.Keys, context.User, UsagePerKey);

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

    /// <summary>Adds a key that <see cref="Find"/> does not find, and returns when it expires.</summary>
    public long Add(
        string scope,
        KeyDigest key,
        ulong fingerprint,
        long first,
        long retentionMs,
        CommandContext context
    )
    {
        _value.Clear();
        _value.WriteVarUInt64(fingerprint);
        _value.WriteVarUInt64((ulong)first);
        return history.AddExpiringKey(scope, key, retentionMs, _value.WrittenMemory, context);
    }
}
