using System;

namespace Ordo.StateMachine;

/// <summary>The fingerprint of a request for IDs or numbers, which is stored with its idempotency key.</summary>
/// <remarks>
/// The fingerprint packs the request's arguments into one number, which takes less space than a hash of them.
/// </remarks>
internal readonly record struct RequestFingerprint(ulong PackedValue)
{
    public RequestFingerprint(int count, bool createIfMissing)
        : this(((ulong)count << 1) | (createIfMissing ? 1UL : 0UL)) { }

    private const int IdCountBits = 20;
    private const int DateShift = 1 + IdCountBits;
    private const int VoidedShift = DateShift + 20;
    private const int SeriesShift = VoidedShift + 1;
    private const ulong IdCountOrDateMask = (1 << IdCountBits) - 1;

    /// <summary>Creates the fingerprint that keeps the details of archived document numbers.</summary>
    public RequestFingerprint(int count, DateOnly date, int seriesIndex, bool isVoided)
        : this(
            ((ulong)count << 1)
                | ((ulong)date.DayNumber << DateShift)
                | (isVoided ? 1UL << VoidedShift : 0)
                | ((ulong)seriesIndex << SeriesShift)
        ) { }

    public int IdCount => (int)((PackedValue >> 1) & IdCountOrDateMask);

    public DateOnly DocumentDate => DateOnly.FromDayNumber((int)((PackedValue >> DateShift) & IdCountOrDateMask));

    /// <summary>Whether one of the numbers has been voided, so that a retry must not receive them.</summary>
    public bool IsVoided => ((PackedValue >> VoidedShift) & 1) == 1;

    /// <summary>The index of the series in the register's <see cref="SeriesTable"/>.</summary>
    public int SeriesIndex => (int)(PackedValue >> SeriesShift);

    public bool IsValid =>
        IdCount is >= 1 and <= SequenceRules.MaxIdsPerCommand
        && SeriesIndex <= SeriesRules.MaxSeriesPerRegister
        && (int)((PackedValue >> DateShift) & IdCountOrDateMask) <= PeriodRule.MaxDocumentDate.DayNumber;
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
