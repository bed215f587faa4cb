namespace Ordo.Client;

/// <summary>
/// Numbers as people print them: their text, when they start again, and how they follow the dates of their documents.
/// </summary>
/// <param name="Format">
/// Such as <c>INV-{yyyy}-{id:00000}</c>. <c>{id}</c> is the number, with as many digits at least as zeros behind a
/// colon; <c>{yyyy}</c>, <c>{yy}</c>, <c>{MM}</c> and <c>{dd}</c> are the document's date, <c>{end:yyyy}</c> and
/// <c>{end:yy}</c> the year in which its period ends. Numbers that start again need what tells their periods apart.
/// </param>
/// <param name="Period">When they start again.</param>
public sealed record NumberFormat(string Format, NumberPeriod Period = NumberPeriod.Never)
{
    /// <summary>
    /// Month and day on which a year begins, such as <c>07-01</c>; such a year is named by the one it begins in.
    /// </summary>
    public string YearStart { get; init; } = "01-01";

    /// <summary>
    /// Whether no number is dated before the one that came before it in its period: the later date counts then.
    /// </summary>
    public bool IsChronological { get; init; }

    /// <summary>The first number of each period, at least 0.</summary>
    public long Start { get; init; } = 1;

    /// <summary>The first numbers of single periods by their names, such as <c>2026</c>: where another counter ended in
    /// the middle of one.</summary>
    public IReadOnlyDictionary<string, long> PeriodStartIds { get; init; } = new Dictionary<string, long>();

    /// <summary>
    /// How long keys are kept: 1 s to 30 days; null is 7 days, or what it is when the sequence is there.
    /// </summary>
    public TimeSpan? KeyRetention { get; init; }
}

/// <summary>When numbers start again.</summary>
public enum NumberPeriod
{
    /// <summary>They do not.</summary>
    Never = 0,

    /// <summary>Each year.</summary>
    Year = 1,

    /// <summary>Each month.</summary>
    Month = 2,

    /// <summary>Each day.</summary>
    Day = 3,
}
