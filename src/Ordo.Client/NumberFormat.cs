namespace Ordo.Client;

/// <summary>
/// The settings of a register, which is a sequence that issues formatted numbers such as invoice numbers.
/// </summary>
/// <param name="Format">
/// A template such as <c>INV-{yyyy}-{id:00000}</c>. <c>{id}</c> is the ID, and zeros after a colon set its minimum
/// number of digits. <c>{yyyy}</c>, <c>{yy}</c>, <c>{MM}</c> and <c>{dd}</c> are parts of the document date.
/// <c>{end:yyyy}</c> and <c>{end:yy}</c> are the year in which the period ends. If numbering restarts, the template
/// must contain enough of the date to distinguish the periods.
/// </param>
/// <param name="Period">When numbering restarts.</param>
/// <example>
/// <code>
/// await invoices.CreateAsync(new NumberFormat("INV-{yyyy}-{id:00000}", NumberPeriod.Year));
/// IdRange issued = await invoices.NextAsync(new DateOnly(2026, 12, 1), "order-42");
/// Console.WriteLine(issued.FormattedNumbers[0]); // INV-2026-00001
/// </code>
/// </example>
public sealed record NumberFormat(string Format, NumberPeriod Period = NumberPeriod.Never)
{
    /// <summary>
    /// Gets the month and day on which a fiscal year begins, such as <c>07-01</c>. The default is <c>01-01</c>. A
    /// fiscal year is named after the calendar year in which it begins.
    /// </summary>
    public string YearStart { get; init; } = "01-01";

    /// <summary>
    /// Gets whether document dates must not decrease within a period. If so, a request with an earlier date receives
    /// the date of the previous number. The default is false.
    /// </summary>
    public bool IsChronological { get; init; }

    /// <summary>Gets the first ID of each period, at least 0. The default is 1.</summary>
    public long Start { get; init; } = 1;

    /// <summary>
    /// Gets the first IDs of individual periods, by period name such as <c>2026</c>. Use it to continue the numbering
    /// of another system in the middle of a period.
    /// </summary>
    public IReadOnlyDictionary<string, long> PeriodStartIds { get; init; } = new Dictionary<string, long>();

    /// <summary>
    /// Gets how long idempotency keys are kept, from 1 second to 30 days. If null, a new register uses 7 days, and the
    /// retention of an existing register is not checked.
    /// </summary>
    public TimeSpan? KeyRetention { get; init; }
}

/// <summary>Specifies when the numbering of a register restarts.</summary>
public enum NumberPeriod
{
    /// <summary>Numbering never restarts.</summary>
    Never = 0,

    /// <summary>Numbering restarts each year, on <see cref="NumberFormat.YearStart"/>.</summary>
    Year = 1,

    /// <summary>Numbering restarts each month.</summary>
    Month = 2,

    /// <summary>Numbering restarts each day.</summary>
    Day = 3,
}
