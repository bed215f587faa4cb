using System;

namespace Ordo.StateMachine;

/// <summary>Extends a <see cref="RequestFingerprint"/> with the details of archived document numbers.</summary>
internal readonly record struct ArchivedFingerprint(ulong PackedValue)
{
    private const int DateBits = 20;
    private const int DateShift = RequestFingerprint.BitCount;
    private const int VoidedShift = DateShift + DateBits;
    private const int SeriesShift = VoidedShift + 1;

    public ArchivedFingerprint(int count, DateOnly date, int seriesIndex, bool isVoided)
        : this(
            new RequestFingerprint(count, createIfMissing: false).PackedValue
                | ((ulong)date.DayNumber << DateShift)
                | (isVoided ? 1UL << VoidedShift : 0)
                | ((ulong)seriesIndex << SeriesShift)
        ) { }

    public int IdCount => new RequestFingerprint(PackedValue).IdCount;

    public DateOnly DocumentDate => DateOnly.FromDayNumber((int)((PackedValue >> DateShift) & ((1 << DateBits) - 1)));

    /// <summary>Whether one of the numbers has been voided, so that a retry must not receive them.</summary>
    public bool IsVoided => ((PackedValue >> VoidedShift) & 1) == 1;

    /// <summary>The index of the series in the register's <see cref="SeriesTable"/>.</summary>
    public int SeriesIndex => (int)(PackedValue >> SeriesShift);

    public bool IsValid =>
        SeriesIndex <= SeriesRules.MaxSeriesPerRegister && DocumentDate <= PeriodRule.MaxDocumentDate;
}
