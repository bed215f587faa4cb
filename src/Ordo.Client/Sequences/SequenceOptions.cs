namespace Ordo.Client;

/// <summary>The settings of a new sequence.</summary>
/// <remarks>All settings other than the start, the step and the key retention need a format.</remarks>
/// <example>
/// <code>
/// await invoices.CreateAsync(new SequenceOptions { Format = "INV-{yyyy}-{id:00000}", Period = NumberPeriod.Year });
/// Console.WriteLine(await invoices.NextNumberAsync(new DateOnly(2026, 12, 1), "order-42")); // INV-2026-00001
/// </code>
/// </example>
public sealed record SequenceOptions
{
    /// <summary>
    /// A template for document numbers, such as <c>INV-{yyyy}-{id:00000}</c>, or null for plain IDs. <c>{id}</c> is the
    /// ID, and zeros after a colon set its minimum number of digits. <c>{yyyy}</c> and <c>{yy}</c> are the year in
    /// which the document's fiscal year begins, and <c>{end:yyyy}</c> and <c>{end:yy}</c> are the year in which it
    /// ends. <c>{q}</c>, <c>{MM}</c>, <c>{ww}</c> and <c>{dd}</c> are the quarter, month, ISO week and day.
    /// <c>{series}</c> is the value passed to <see cref="ISequence.WithSeries"/>. <c>{luhn}</c> and <c>{mod97}</c> (ISO
    /// 7064 MOD 97-10) are check digits for the text before them. If numbering restarts, the template must contain
    /// enough of the date to distinguish the periods.
    /// </summary>
    public string? Format { get; init; }

    /// <summary>When numbering restarts.</summary>
    public NumberPeriod Period { get; init; } = NumberPeriod.Never;

    /// <summary>
    /// Gets the month and day on which a fiscal year begins, such as <c>07-01</c>. The default is <c>01-01</c>. A
    /// fiscal year is named after the calendar year in which it begins.
    /// </summary>
    public MonthDay YearStart { get; init; }

    /// <summary>
    /// Gets whether the numbers of a period must be in date order. For example, suppose that the last number is dated
    /// May 5. If this setting is true, a request for May 3 then also gets the date May 5. The default is false.
    /// </summary>
    public bool Chronological { get; init; }

    /// <summary>Gets the first ID, at least 0. With a format, it applies to each period. The default is 1.</summary>
    public long Start { get; init; } = 1;

    /// <summary>
    /// Gets the distance between IDs, from 1 to 1,000,000,000. The default is 1, which a format requires.
    /// </summary>
    public long Step { get; init; } = 1;

    /// <summary>
    /// Gets a custom first ID for specific periods. For example, map <c>2026</c> to 501 if your previous system has
    /// already issued 500 invoices in 2026.
    /// </summary>
    public IReadOnlyDictionary<string, long> PeriodStartIds { get; init; } = new Dictionary<string, long>();

    /// <summary>
    /// Gets how long idempotency keys are kept, from 1 second to 30 days. Null means 7 days for a new sequence. If the
    /// sequence already exists, null accepts its current retention.
    /// </summary>
    public TimeSpan? KeyRetention { get; init; }

    /// <summary>
    /// Gets the maximum <see cref="string.Length"/> of a formatted number, from 1 to 200, or null for no limit. A
    /// request for a longer number is rejected with <see cref="OrdoErrorCode.Exhausted"/>, and consumes nothing.
    /// </summary>
    public int? MaxLength { get; init; }
}
