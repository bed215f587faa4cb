namespace Ordo.Client;

/// <summary>Provides overloads that request IDs with a cancellation token and without an idempotency key.</summary>
public static class SequenceExtensions
{
    /// <summary>Issues the next ID, without an idempotency key.</summary>
    /// <param name="sequence">The sequence.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The ID.</returns>
    /// <inheritdoc cref="ISequence.NextAsync(string?, CancellationToken)" path="/exception"/>
    public static ValueTask<long> NextAsync(this ISequence sequence, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(sequence);
        return sequence.NextAsync(idempotencyKey: null, cancellationToken);
    }

    /// <summary>Issues a range of consecutive IDs, without an idempotency key.</summary>
    /// <param name="sequence">The sequence.</param>
    /// <param name="count">The number of IDs, from 1 to 100,000.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The IDs.</returns>
    /// <inheritdoc cref="ISequence.NextAsync(string?, CancellationToken)" path="/exception"/>
    public static ValueTask<IdRange> NextRangeAsync(
        this ISequence sequence,
        int count,
        CancellationToken cancellationToken
    )
    {
        ArgumentNullException.ThrowIfNull(sequence);
        return sequence.NextRangeAsync(count, idempotencyKey: null, cancellationToken);
    }
}
