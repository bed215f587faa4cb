using System.Collections;
using System.Globalization;

namespace Ordo.Client;

/// <summary>
/// An inclusive range of IDs or message offsets that one request received.
/// </summary>
/// <param name="First">The first ID.</param>
/// <param name="Last">The last ID. It equals <paramref name="First"/> in a range of one ID.</param>
/// <param name="Step">The difference between consecutive IDs, at least 1.</param>
#pragma warning disable CA1710 // "Range" describes the type better than the suffix "Collection".
public readonly record struct IdRange(long First, long Last, long Step = 1) : IReadOnlyCollection<long>
#pragma warning restore CA1710
{
    // This separator is safe, because a formatted number cannot contain a line break.
    private const char FormattedNumberSeparator = '\n';

    // The numbers and the date are stored as the strings that the server sent, and are parsed only on demand. Unlike a
    // list, a string is compared by value, so the record's generated equality works.
    private readonly string? _joinedFormattedNumbers;
    private readonly string? _documentDateText;

    /// <param name="formattedNumbers">The formatted numbers, one on each line.</param>
    /// <param name="date">The document date in ISO 8601 format.</param>
    internal IdRange(long first, long last, string formattedNumbers, string date)
        : this(first, last) => (_joinedFormattedNumbers, _documentDateText) = (formattedNumbers, date);

    /// <summary>
    /// Gets whether an earlier request with the same idempotency key received these IDs. They may already be in use.
    /// </summary>
    /// <remarks>
    /// An automatic retry inside the client does not set this property, unless
    /// <see cref="OrdoClientOptions.UseSessions"/> is off. A value of true does not prove that the IDs were used,
    /// because the earlier response may have been lost.
    /// </remarks>
    public bool IsReplayed { get; init; }

    /// <summary>Gets when the retention of the idempotency key ends, or null if the request had no key.</summary>
    /// <remarks>The key of a document number also lasts until that number is archived.</remarks>
    public DateTimeOffset? KeyExpiresAt { get; init; }

    /// <summary>Gets the formatted numbers in order. The list is empty if the sequence has no format.</summary>
    public IReadOnlyList<string> FormattedNumbers
    {
        get => _joinedFormattedNumbers is null ? [] : _joinedFormattedNumbers.Split(FormattedNumberSeparator);
        init => _joinedFormattedNumbers = value.Count == 0 ? null : string.Join(FormattedNumberSeparator, value);
    }

    /// <summary>
    /// Gets the date to print on the numbered documents, such as invoices, or null if the sequence has no format.
    /// </summary>
    public DateOnly? DocumentDate
    {
        get =>
            _documentDateText is null
                ? null
                : DateOnly.ParseExact(_documentDateText, "O", CultureInfo.InvariantCulture);
        init => _documentDateText = value?.ToString("O", CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// Gets the series of the formatted numbers, or null if the format has none.
    /// </summary>
    public string? Series { get; init; }

    /// <summary>Gets the number of IDs in the range.</summary>
    public int Count => Step <= 0 ? 0 : (int)(((Last - First) / Step) + 1);

    /// <summary>Enumerates the IDs in ascending order, without allocating memory.</summary>
    /// <returns>An enumerator that is positioned before the first ID.</returns>
    public Enumerator GetEnumerator() => new(this);

    IEnumerator<long> IEnumerable<long>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Formats the range for display.</summary>
    /// <returns>A string such as <c>7</c>, <c>7-9</c> or <c>10-30 step 10</c>.</returns>
    public override string ToString() =>
        (First == Last, Step == 1) switch
        {
            (true, _) => $"{First}",
            (_, true) => $"{First}-{Last}",
            _ => $"{First}-{Last} step {Step}",
        };

    /// <summary>Enumerates the IDs of a range.</summary>
    public struct Enumerator : IEnumerator<long>
    {
        private readonly IdRange _range;
        private int _index = -1;

        internal Enumerator(IdRange range) => _range = range;

        /// <inheritdoc/>
        public readonly long Current => _range.First + (_index * _range.Step);

        readonly object IEnumerator.Current => Current;

        /// <inheritdoc/>
        public bool MoveNext() => ++_index < _range.Count;

        /// <inheritdoc/>
        public void Reset() => _index = -1;

        /// <inheritdoc/>
        public readonly void Dispose() { }
    }
}
