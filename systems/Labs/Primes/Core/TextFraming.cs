using System.Diagnostics.CodeAnalysis;
using Ordo.Primitives;
using Ordo.Systems.Shared.Core.Arithmetic;

namespace Ordo.Systems.Labs.Primes.Core;

/// <summary>Splits the byte stream of a connection into decimal numbers.</summary>
/// <remarks>
/// A request ends at white space, at the end of the stream, or when no data has arrived for
/// <see cref="EndOfRequestIdleTimeout"/>. The timeout is needed because the original client sends
/// no terminator after a number.
/// </remarks>
internal sealed class TextFraming
{
    /// <summary>
    /// The time without data after which the buffered bytes count as a complete request. The time is short, because the
    /// wait delays every request that has no terminator.
    /// </summary>
    public static readonly TimeSpan EndOfRequestIdleTimeout = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The maximum length of a request in bytes. A signed 64-bit number needs at most 20 bytes, and the additional
    /// bytes allow for leading zeros.
    /// </summary>
    public const int MaxTokenLength = 64;

    private readonly char[] _pendingText = new char[MaxTokenLength];
    private readonly Queue<PrimeRequest> _requests = new();
    private int _pendingLength;
    private bool _isTokenTooLong;
    private Instant _lastReceivedAt;

    /// <summary>If no more bytes arrive by this time, <see cref="Tick"/> completes the pending request.</summary>
    public Instant PendingRequestIdleDeadline =>
        _pendingLength > 0 ? _lastReceivedAt + EndOfRequestIdleTimeout : Instant.DistantFuture;

    public void AppendBytes(ReadOnlySpan<byte> bytes, Instant now)
    {
        _lastReceivedAt = now;
        foreach (var character in bytes)
        {
            if (IsWhiteSpace(character))
            {
                CompleteInput();
            }
            else if (_pendingLength < MaxTokenLength)
            {
                _pendingText[_pendingLength++] = (char)character;
            }
            else
            {
                _isTokenTooLong = true;
            }
        }
    }

    public void Tick(Instant now)
    {
        if (now >= PendingRequestIdleDeadline)
        {
            CompleteInput();
        }
    }

    public void CompleteInput()
    {
        if (_pendingLength == 0)
        {
            return;
        }

        _requests.Enqueue(
            !_isTokenTooLong && IntegerParser.TryParse(_pendingText.AsSpan(0, _pendingLength), out long number)
                ? new PrimeRequest(number)
                : PrimeRequest.Invalid
        );
        (_pendingLength, _isTokenTooLong) = (0, false);
    }

    public bool TryDequeueRequest([NotNullWhen(true)] out PrimeRequest? request) => _requests.TryDequeue(out request);

    private static bool IsWhiteSpace(byte character) => character is (byte)' ' or (>= (byte)'\t' and <= (byte)'\r');
}
