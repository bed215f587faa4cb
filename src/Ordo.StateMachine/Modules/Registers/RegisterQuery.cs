using System;

namespace Ordo.StateMachine;

/// <summary>Selects numbers of a register by period, ID range and date range.</summary>
/// <param name="FormattedNumber">If not empty, selects only this number, regardless of the other filters.</param>
public sealed record RegisterQuery(
    string PeriodName = "",
    long FromId = 0,
    long ToId = long.MaxValue,
    DateOnly? FromDate = null,
    DateOnly? ToDate = null,
    string FormattedNumber = ""
)
{
    /// <summary>If not empty, selects the numbers that were issued with this key.</summary>
    public string IdempotencyKey { get; init; } = "";

    /// <summary>If not empty, selects the numbers of this series.</summary>
    public string Series { get; init; } = "";

    /// <summary>Selects only the void numbers, or only the others. Null selects both.</summary>
    public bool? IsVoid { get; init; }

    /// <summary>Selects only the numbers that are void, skipped or restored. An index finds them.</summary>
    public bool OnlyExceptions { get; init; }

    /// <summary>If not empty, selects the numbers with this reference. Finding them takes a scan.</summary>
    public string Reference { get; init; } = "";

    /// <summary>Whether to start with the last number of the newest period.</summary>
    public bool IsDescending { get; init; }

    /// <summary>If not empty, the first page starts after this formatted number.</summary>
    public string AfterNumber { get; init; } = "";

    internal bool MayMatch(in PeriodRow period) =>
        (Series.Length == 0 || period.Series == Series)
        && (IsVoid != true || period.VoidedCount > 0)
        && (!OnlyExceptions || period.VoidedCount + period.SkippedCount + period.RestoredCount > 0);

    /// <remarks>A restored number normally has its own row, because it belongs to a document.</remarks>
    internal bool ShowsAsOneRow(in RegisterEntry entry) =>
        OnlyExceptions ? entry.IsRange : entry.Kind == RegisterEntryKind.Skipped;

    /// <remarks>A range has no dates. It matches all dates of its period, so that no gap is unexplained.</remarks>
    internal bool Matches(in RegisterEntry entry, bool isVoid) =>
        (IsVoid is null || IsVoid == isVoid)
        && (!OnlyExceptions || isVoid || entry.IsRange)
        && (Reference.Length == 0 || entry.Reference == Reference)
        && (entry.IsRange || MatchesDate(entry.DocumentDate));

    private bool MatchesDate(DateOnly date) =>
        (FromDate is not { } from || date >= from) && (ToDate is not { } to || date <= to);
}
