using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One key and what it got, kept as the very bytes that are hashed and stand in the image.</summary>
/// <remarks>
/// One small immutable array per key keeps a million keys near 120 MB, and lets an image share them with the state.
/// </remarks>
internal readonly struct IdempotencyRecord
{
    private const int KeyByteOffset = 2;

    private IdempotencyRecord(byte[] bytes) => Bytes = bytes;

    /// <summary>The record: kind, key length (one byte), key, request, first id, expiry, owner.</summary>
    public byte[] Bytes { get; }

    public ReadOnlySpan<byte> Key => Bytes.AsSpan(KeyByteOffset, Bytes[KeyByteOffset - 1]);

    /// <summary>The ordered time, in unix milliseconds, from which on the key is forgotten.</summary>
    public long ExpiresAtMs => ReadFields().ExpiresAtMs;

    /// <summary>The user whose quota the key counts against, or 0.</summary>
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
        RecordKind kind,
        ReadOnlySpan<byte> key,
        RequestFingerprint request,
        long first,
        long expiresAtMs,
        ulong owner
    )
    {
        scratch.Clear();
        scratch.WriteByte((byte)kind);
        scratch.WriteByte((byte)key.Length);
        scratch.WriteBytes(key);
        scratch.WriteVarUInt64(request.PackedValue);
        scratch.WriteVarUInt64((ulong)first);
        scratch.WriteVarUInt64((ulong)expiresAtMs);
        scratch.WriteVarUInt64(owner);
        return new IdempotencyRecord(scratch.ToArray());
    }

    /// <summary>Takes a record out of an image; false when it is none.</summary>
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

    public (RequestFingerprint Request, long First, long ExpiresAtMs) ReadFields()
    {
        var reader = CreateFieldReader();
        return ReadFields(ref reader);
    }

    private static (RequestFingerprint Request, long First, long ExpiresAtMs) ReadFields(ref ByteReader reader) =>
        (new RequestFingerprint(reader.ReadVarUInt64()), (long)reader.ReadVarUInt64(), (long)reader.ReadVarUInt64());

    private ByteReader CreateFieldReader() => new(Bytes.AsSpan(KeyByteOffset + Bytes[KeyByteOffset - 1]));
}

/// <summary>
/// What a request says besides its sequence and its key, kept whole because that is shorter; of a publication a digest.
/// </summary>
internal readonly record struct RequestFingerprint(ulong PackedValue)
{
    public RequestFingerprint(int count, bool createIfMissing)
        : this(((ulong)count << 1) | (createIfMissing ? 1UL : 0UL)) { }

    private const int IdCountBits = 20;
    private const int DateShift = 1 + IdCountBits;
    private const int VoidedShift = DateShift + 20;
    private const ulong IdCountOrDateMask = (1 << IdCountBits) - 1;

    /// <summary>
    /// The request for numbers of a register; the date is what they got, as a key counts whatever date comes with it.
    /// </summary>
    public RequestFingerprint(int count, DateOnly date)
        : this(((ulong)count << 1) | ((ulong)date.DayNumber << DateShift)) { }

    public int IdCount => (int)((PackedValue >> 1) & IdCountOrDateMask);

    public DateOnly DocumentDate => DateOnly.FromDayNumber((int)((PackedValue >> DateShift) & IdCountOrDateMask));

    /// <summary>Whether some number of it became void: whoever asks again must not use it.</summary>
    public bool IsVoided => PackedValue >> VoidedShift == 1;

    public RequestFingerprint WithVoidedFlag => new(PackedValue | (1UL << VoidedShift));

    public bool IsValid =>
        IdCount is >= 1 and <= SequenceRules.MaxIdsPerCommand
        && PackedValue >> VoidedShift <= 1
        && (int)((PackedValue >> DateShift) & IdCountOrDateMask) <= PeriodRule.MaxDocumentDate.DayNumber;
}
