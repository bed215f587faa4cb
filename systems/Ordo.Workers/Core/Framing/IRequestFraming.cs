using System.Diagnostics.CodeAnalysis;
using Ordo.Primitives;

namespace Ordo.Workers.Core.Framing;

/// <summary>Splits the byte stream of a connection into requests.</summary>
/// <remarks>If the caller dequeues all requests after each chunk, the largest chunk bounds the memory use.</remarks>
internal interface IRequestFraming
{
    /// <summary>
    /// The time at which the buffered bytes become a complete request unless more arrive, or
    /// <see cref="Instant.DistantFuture"/> if no timeout is pending.
    /// </summary>
    Instant PendingRequestIdleDeadline { get; }

    void AppendBytes(ReadOnlySpan<byte> bytes, Instant now);

    /// <summary>Completes the pending request if its idle deadline has passed.</summary>
    void Tick(Instant now);

    /// <summary>Completes the pending request at the end of the stream.</summary>
    void CompleteInput();

    bool TryDequeueRequest([NotNullWhen(true)] out PrimeRequest? request);
}

/// <summary>A request to test one number.</summary>
/// <param name="Number">The number, or null if the input was not a valid 64-bit integer.</param>
internal sealed record PrimeRequest(long? Number)
{
    public static PrimeRequest Invalid { get; } = new((long?)null);
}
