namespace Ordo.StateMachine;

/// <summary>The fingerprint of a request for IDs or numbers, which is stored with its idempotency key.</summary>
/// <remarks>
/// The fingerprint packs the request's arguments into one number, which takes less space than a hash of them.
/// </remarks>
internal readonly record struct RequestFingerprint(ulong PackedValue)
{
    public RequestFingerprint(int count, bool createIfMissing)
        : this(((ulong)count << 1) | (createIfMissing ? 1UL : 0UL)) { }

    /// <summary>How many low bits are used here. An <see cref="INumbering"/> may use the others.</summary>
    public const int BitCount = 21;

    public int IdCount => (int)(PackedValue & ((1 << BitCount) - 1)) >> 1;

    public bool IsValid => IdCount is >= 1 and <= SequenceRules.MaxIdsPerCommand;
}

internal static class SequenceIdempotencyRecords
{
    /// <summary>
    /// Decodes a sequence's idempotency record into the request fingerprint, the first issued ID and the expiry time.
    /// </summary>
    public static (RequestFingerprint Request, long First, long ExpiresAtMs) ReadSequenceFields(
        this IdempotencyRecord record
    ) => (new RequestFingerprint(record.Fingerprint), record.First, record.ExpiresAtMs);
}
