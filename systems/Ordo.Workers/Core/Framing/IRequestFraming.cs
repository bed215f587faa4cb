using System.Diagnostics.CodeAnalysis;
using Ordo.Primitives;

namespace Ordo.Workers.Core.Framing;

/// <summary>Finds the requests in the bytes that a connection brings, in their order.</summary>
/// <remarks>What it keeps is bounded by the largest piece that it is given.</remarks>
internal interface IRequestFraming
{
    /// <summary>
    /// When the bytes that wait are a request unless more come; <see cref="Instant.DistantFuture"/> if time changes nothing.
    /// </summary>
    Instant PendingRequestIdleDeadline { get; }

    /// <summary>Takes the next bytes of the connection.</summary>
    void AppendBytes(ReadOnlySpan<byte> bytes, Instant now);

    /// <summary>Takes notice of the time, when nothing came until the deadline.</summary>
    void Tick(Instant now);

    /// <summary>Takes notice of the end: nothing more will come.</summary>
    void CompleteInput();

    bool TryDequeueRequest([NotNullWhen(true)] out PrimeRequest? request);
}

/// <summary>What a client asks about.</summary>
/// <param name="Number">The number; null when what came is none of 64 bit.</param>
internal sealed record PrimeRequest(long? Number)
{
    public static PrimeRequest Invalid { get; } = new((long?)null);
}
