using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One idempotency key and the result of its request.</summary>
/// <param name="Kind">The kind of the record in the snapshot section of the module that owns it.</param>
/// <param name="QueueId">Selects the <see cref="KeyQueue"/>. See <see cref="GetQueueId"/>.</param>
/// <param name="Fingerprint">Distinguishes a retry from a different request with the same key.</param>
/// <param name="First">The first issued ID or offset, from which the module rebuilds the result.</param>
/// <param name="ExpiresAtMs">The cluster time at which the key expires, in Unix milliseconds.</param>
/// <param name="OwnerUserId">The user whose quota the key counts against, or 0.</param>
internal readonly record struct IdempotencyRecord(
    byte Kind,
    KeyDigest Key,
    byte QueueId,
    ulong Fingerprint,
    long First,
    long ExpiresAtMs,
    ulong OwnerUserId
)
{
    /// <summary>How many queues hold the keys of archived document numbers. They have the lowest IDs.</summary>
    public const int ArchivedQueueCount = 2;

    public Charge Charge =>
        new(
            IsArchivedQueue(QueueId) ? QuotaResource.ArchivedKeys : QuotaResource.Keys,
            OwnerUserId,
            MemoryFootprint.ForIdempotencyKeys(1)
        );

    /// <summary>
    /// Returns the queue for the key of an archived number. A key that expires within a day never waits behind one that
    /// lasts for weeks. There are no further queues, because every register pays for them in advance.
    /// </summary>
    public static byte GetArchivedQueueId(long remainingMs) =>
        remainingMs <= TimeSpan.MillisecondsPerDay ? (byte)0 : (byte)1;

    public static bool IsArchivedQueue(byte queueId) => queueId < ArchivedQueueCount;

    /// <summary>
    /// Returns the queue for new keys with a retention. Retentions that differ by less than a factor of two may share a
    /// queue, which bounds the number of queues that a lookup has to search.
    /// </summary>
    public static byte GetQueueId(long retentionMs) => (byte)long.Log2(retentionMs);

    /// <summary>Reads a record that is already part of the state.</summary>
    public static IdempotencyRecord Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        return Read(ref reader);
    }

    /// <summary>Reads a record from a snapshot. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out IdempotencyRecord record)
    {
        var reader = new ByteReader(bytes);
        record = Read(ref reader);
        return reader.IsFullyConsumed
            && record.QueueId <= GetQueueId(IdempotencyKeyRules.MaxRetentionMs)
            && record.First >= 0
            && record.ExpiresAtMs is >= 0 and <= CommandCodec.MaxUnixTimeMs + IdempotencyKeyRules.MaxRetentionMs;
    }

    public void WriteTo(ByteWriter writer)
    {
        writer.WriteByte(Kind);
        Key.WriteTo(writer);
        writer.WriteByte(QueueId);
        writer.WriteVarUInt64(Fingerprint);
        writer.WriteVarUInt64((ulong)First);
        writer.WriteVarUInt64((ulong)ExpiresAtMs);
        writer.WriteVarUInt64(OwnerUserId);
    }

    private static IdempotencyRecord Read(ref ByteReader reader) =>
        new(
            reader.ReadByte(),
            KeyDigest.Read(ref reader),
            reader.ReadByte(),
            reader.ReadVarUInt64(),
            (long)reader.ReadVarUInt64(),
            (long)reader.ReadVarUInt64(),
            reader.ReadVarUInt64()
        );
}
