using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// One idempotency key and its result, stored in the same encoding that is used for the state hash and for snapshots.
/// </summary>
/// <remarks>
/// A record holds two numbers that the owning module defines. The fingerprint distinguishes a retry from a different
/// request with the same key. The "first value", such as the first issued ID, lets the module rebuild the result. Each
/// record is one small immutable array, so a million keys take about 120 MB, and snapshots can share the arrays.
/// </remarks>
internal readonly struct IdempotencyRecord
{
    private const int KeyByteOffset = 2;

    private IdempotencyRecord(byte[] bytes) => Bytes = bytes;

    /// <summary>
    /// The encoded record. It contains the record kind, key length (one byte), key, fingerprint, first value, expiry
    /// time and owner, in that order.
    /// </summary>
    public byte[] Bytes { get; }

    public ReadOnlySpan<byte> Key => Bytes.AsSpan(KeyByteOffset, Bytes[KeyByteOffset - 1]);

    /// <summary>The cluster time at which the key expires, in Unix milliseconds.</summary>
    public long ExpiresAtMs => ReadFields().ExpiresAtMs;

    /// <summary>The ID of the user whose quota the key counts against, or 0 if the key has no owner.</summary>
    public ulong OwnerUserId
    {
        get
        {
            var reader = CreateFieldReader();
            ReadFields(ref reader);
            return reader.ReadVarUInt64();
        }
    }

    public static IdempotencyRecord Create(
        ByteWriter scratch,
        byte kind,
        ReadOnlySpan<byte> key,
        ulong fingerprint,
        long first,
        long expiresAtMs,
        ulong owner
    )
    {
        scratch.Clear();
        scratch.WriteByte(kind);
        scratch.WriteByte((byte)key.Length);
        scratch.WriteBytes(key);
        scratch.WriteVarUInt64(fingerprint);
        scratch.WriteVarUInt64((ulong)first);
        scratch.WriteVarUInt64((ulong)expiresAtMs);
        scratch.WriteVarUInt64(owner);
        return new IdempotencyRecord(scratch.ToArray());
    }

    /// <summary>Reads a record from a snapshot. Returns false if it is malformed.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out IdempotencyRecord record)
    {
        record = default;
        if (bytes.Length < KeyByteOffset || bytes.Length - KeyByteOffset < bytes[KeyByteOffset - 1])
        {
            return false;
        }

        record = new IdempotencyRecord(bytes.ToArray());
        var reader = record.CreateFieldReader();
        var (_, first, expiresAtMs) = ReadFields(ref reader);
        reader.ReadVarUInt64(); // The owner.
        return reader.IsFullyConsumed
            && IdempotencyKeyRules.IsValid(record.Key)
            && first >= 0
            && expiresAtMs is >= 0 and <= CommandCodec.MaxUnixTimeMs + IdempotencyKeyRules.MaxRetentionMs;
    }

    public (ulong Fingerprint, long First, long ExpiresAtMs) ReadFields()
    {
        var reader = CreateFieldReader();
        return ReadFields(ref reader);
    }

    private static (ulong Fingerprint, long First, long ExpiresAtMs) ReadFields(ref ByteReader reader) =>
        (reader.ReadVarUInt64(), (long)reader.ReadVarUInt64(), (long)reader.ReadVarUInt64());

    private ByteReader CreateFieldReader() => new(Bytes.AsSpan(KeyByteOffset + Bytes[KeyByteOffset - 1]));
}
