using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>One key and what it got, kept as the very bytes that are hashed and stand in the image.</summary>
/// <remarks>
/// One small immutable array per key keeps a million keys near 120 MB, and lets an image share them with the state.
/// </remarks>
internal readonly struct KeyRecord
{
    private const int KeyAt = 2;

    private KeyRecord(byte[] bytes) => Bytes = bytes;

    /// <summary>The record: kind, key length (one byte), key, request, first id, expiry, owner.</summary>
    public byte[] Bytes { get; }

    public ReadOnlySpan<byte> Key => Bytes.AsSpan(KeyAt, Bytes[KeyAt - 1]);

    /// <summary>The ordered time, in unix milliseconds, from which on the key is forgotten.</summary>
    public long ExpiresMs => Read().ExpiresMs;

    /// <summary>The user whose quota the key counts against, or 0.</summary>
    public ulong Owner
    {
        get
        {
            var reader = Fields();
            Read(ref reader);
            return reader.Var();
        }
    }

    public static KeyRecord Create(
        ByteWriter scratch,
        RecordKind kind,
        ReadOnlySpan<byte> key,
        KeyedRequest request,
        long first,
        long expiresMs,
        ulong owner
    )
    {
        scratch.Clear();
        scratch.Byte((byte)kind);
        scratch.Byte((byte)key.Length);
        scratch.Raw(key);
        scratch.Var(request.Packed);
        scratch.Var((ulong)first);
        scratch.Var((ulong)expiresMs);
        scratch.Var(owner);
        return new KeyRecord(scratch.ToArray());
    }

    /// <summary>Takes a record out of an image; false when it is none.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out KeyRecord record)
    {
        record = default;
        if (bytes.Length < KeyAt || bytes.Length - KeyAt < bytes[KeyAt - 1])
        {
            return false;
        }

        record = new KeyRecord(bytes.ToArray());
        var reader = record.Fields();
        var (_, first, expiresMs) = Read(ref reader);
        reader.Var(); // The owner.
        return reader.IsComplete
            && RequestKey.IsValid(record.Key)
            && first >= 0
            && expiresMs is >= 0 and <= CommandCodec.MaxTimeMs + RequestKey.MaxRetentionMs;
    }

    public (KeyedRequest Request, long First, long ExpiresMs) Read()
    {
        var reader = Fields();
        return Read(ref reader);
    }

    private static (KeyedRequest Request, long First, long ExpiresMs) Read(ref ByteReader reader) =>
        (new KeyedRequest(reader.Var()), (long)reader.Var(), (long)reader.Var());

    private ByteReader Fields() => new(Bytes.AsSpan(KeyAt + Bytes[KeyAt - 1]));
}

/// <summary>
/// What a request says besides its sequence and its key, kept whole because that is shorter; of a publication a digest.
/// </summary>
internal readonly record struct KeyedRequest(ulong Packed)
{
    public KeyedRequest(int count, bool createIfMissing)
        : this(((ulong)count << 1) | (createIfMissing ? 1UL : 0UL)) { }

    private const int CountBits = 20;
    private const int DateAt = 1 + CountBits;
    private const int VoidAt = DateAt + 20;
    private const ulong Mask = (1 << CountBits) - 1;

    /// <summary>
    /// The request for numbers of a register; the date is what they got, as a key counts whatever date comes with it.
    /// </summary>
    public KeyedRequest(int count, DateOnly date)
        : this(((ulong)count << 1) | ((ulong)date.DayNumber << DateAt)) { }

    public int Count => (int)((Packed >> 1) & Mask);

    public DateOnly Date => DateOnly.FromDayNumber((int)((Packed >> DateAt) & Mask));

    /// <summary>Whether some number of it became void: whoever asks again must not use it.</summary>
    public bool IsVoid => Packed >> VoidAt == 1;

    public KeyedRequest Voided => new(Packed | (1UL << VoidAt));

    public bool IsValid =>
        Count is >= 1 and <= SequenceRules.MaxCount
        && Packed >> VoidAt <= 1
        && (int)((Packed >> DateAt) & Mask) <= PeriodRule.LastDate.DayNumber;
}
