using System.Diagnostics.CodeAnalysis;
using Ordo.Primitives;

namespace Ordo.Workers.Core.Framing;

/// <summary>Splits the byte stream of a connection into requests.</summary>
/// <remarks>
/// The caller should dequeue all requests after each call to <see cref="AppendBytes"/>. Memory use then depends only on
/// the number of bytes per call.
/// </remarks>
internal interface IRequestFraming
{
    /// <summary>
    /// If no more bytes arrive by this time, the buffered bytes count as a complete request. The value is
    /// <see cref="Instant.DistantFuture"/> if no timeout is pending.
    /// </summary>
    Instant PendingRequestIdleDeadline { get; }

    void AppendBytes(ReadOnlySpan<byte> bytes, Instant now);

    /// <summary>
    /// Treats the buffered bytes as a complete request if <see cref="PendingRequestIdleDeadline"/> has passed.
    /// </summary>
    void Tick(Instant now);

    /// <summary>Handles the end of the stream. Any buffered bytes become the last request.</summary>
    void CompleteInput();

    bool TryDequeueRequest([NotNullWhen(true)] out PrimeRequest? request);
}

/// <summary>A request to test one number.</summary>
/// <param name="Number">The number, or null if the input was not a valid 64-bit integer.</param>
internal sealed record PrimeRequest(long? Number)
{
    public static PrimeRequest Invalid { get; } = new((long?)null);
}
