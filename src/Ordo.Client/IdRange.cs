using System.Collections;
using System.Globalization;

namespace Ordo.Client;

/// <summary>
/// Ids that were given together: <see cref="First"/>, then one every <see cref="Step"/>, up to <see cref="Last"/>.
/// </summary>
/// <param name="First">The first id.</param>
/// <param name="Last">The last id; the first, when it is only one.</param>
/// <param name="Step">The distance from one to the next, at least 1.</param>
#pragma warning disable CA1710 // A range of numbers is called a range, though one can go through it.
public readonly record struct IdRange(long First, long Last, long Step = 1) : IReadOnlyCollection<long>
#pragma warning restore CA1710
{
    private const char FormattedNumberSeparator = '\n'; // No format has it.

    // Strings as they came, so that equal ranges are equal, and nobody pays for what he does not look at.
    private readonly string? _joinedFormattedNumbers;
    private readonly string? _documentDateText;

    /// <param name="formattedNumbers">Each number as it is printed, a line each.</param>
    /// <param name="date">The date in the form of ISO 8601.</param>
    internal IdRange(long first, long last, string formattedNumbers, string date)
        : this(first, last) => (_joinedFormattedNumbers, _documentDateText) = (formattedNumbers, date);

    /// <summary>
    /// Whether the key had these ids before this call: another one was given them, and may have used them or not.
    /// </summary>
    /// <remarks>
    /// The client's own repeats do not count. False is no proof that the key was new: an answer may have been lost.
    /// </remarks>
    public bool IsReplayed { get; init; }

    /// <summary>With a key: when the cluster forgets it. Null without one.</summary>
    public DateTimeOffset? KeyExpiresAt { get; init; }

    /// <summary>Of a sequence with a format: each number as it is printed, in their order. Empty for ids.</summary>
    public IReadOnlyList<string> FormattedNumbers
    {
        get => _joinedFormattedNumbers is null ? [] : _joinedFormattedNumbers.Split(FormattedNumberSeparator);
        init => _joinedFormattedNumbers = value.Count == 0 ? null : string.Join(FormattedNumberSeparator, value);
    }

    /// <summary>Of a sequence with a format: the date that the documents must bear. Null for ids.</summary>
    public DateOnly? DocumentDate
    {
        get =>
            _documentDateText is null
                ? null
                : DateOnly.ParseExact(_documentDateText, "O", CultureInfo.InvariantCulture);
        init => _documentDateText = value?.ToString("O", CultureInfo.InvariantCulture);
    }

    /// <summary>How many ids these are.</summary>
    public int Count => Step <= 0 ? 0 : (int)(((Last - First) / Step) + 1);

    /// <summary>Goes through the ids, without allocating.</summary>
    public Enumerator GetEnumerator() => new(this);

    IEnumerator<long> IEnumerable<long>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>The first and the last id, as in <c>7</c>, <c>7-9</c> or <c>10-30 step 10</c>.</summary>
    public override string ToString() =>
        (First == Last, Step == 1) switch
        {
            (true, _) => $"{First}",
            (_, true) => $"{First}-{Last}",
            _ => $"{First}-{Last} step {Step}",
        };

    /// <summary>Goes through the ids of a range.</summary>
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
