using System.Collections;

namespace Ordo.Client;

/// <summary>An inclusive range of IDs that one request received.</summary>
/// <param name="First">The first ID.</param>
/// <param name="Last">The last ID. It equals <paramref name="First"/> in a range of one ID.</param>
/// <param name="Step">The difference between consecutive IDs, at least 1.</param>
#pragma warning disable CA1710 // "Range" describes the type better than the suffix "Collection".
public readonly record struct IdRange(long First, long Last, long Step = 1) : IReadOnlyCollection<long>
#pragma warning restore CA1710
{
    /// <summary>
    /// Gets whether an earlier request with the same idempotency key received this result. It may already be in use.
    /// </summary>
    /// <remarks>
    /// An automatic retry inside the client does not set this property, unless
    /// <see cref="OrdoClientOptions.UseSessions"/> is off. A value of true does not prove that the result was used,
    /// because the earlier response may have been lost.
    /// </remarks>
    public bool Replayed { get; init; }

    /// <summary>Gets when the retention of the idempotency key ends, or null if the request had no key.</summary>
    /// <remarks>The key of a document number lasts beyond this time, until an admin trims its period.</remarks>
    public DateTimeOffset? KeyRetentionEndsAt { get; init; }

    /// <summary>Gets the number of IDs in the range.</summary>
    public int Count => Step <= 0 ? 0 : (int)(((Last - First) / Step) + 1);

    /// <summary>Enumerates the IDs in ascending order, without allocating memory.</summary>
    /// <returns>An enumerator that is positioned before the first ID.</returns>
    public Enumerator GetEnumerator() => new(this);

    IEnumerator<long> IEnumerable<long>.GetEnumerator() => GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Compares two results. A replayed result equals the original.</summary>
    /// <param name="other">The other result.</param>
    /// <returns>Whether they are equal, ignoring <see cref="Replayed"/> and <see cref="KeyRetentionEndsAt"/>.</returns>
    public bool Equals(IdRange other) => First == other.First && Last == other.Last && Step == other.Step;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(First, Last, Step);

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
