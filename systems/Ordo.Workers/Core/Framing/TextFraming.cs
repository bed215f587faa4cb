using System.Diagnostics.CodeAnalysis;
using Ordo.Primitives;
using Ordo.Workers.Core.Arithmetic;

namespace Ordo.Workers.Core.Framing;

/// <summary>Numbers as decimal text.</summary>
/// <remarks>
/// Existing clients end a number by sending nothing more; so a request is complete at white space, at the end of the
/// connection, or when nothing more has come for <see cref="EndOfRequestIdleTimeout"/>.
/// </remarks>
internal sealed class TextFraming : IRequestFraming
{
    /// <summary>
    /// The least silence that the specification asks for, because each number of such a client waits so long.
    /// </summary>
    public static readonly TimeSpan EndOfRequestIdleTimeout = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The most bytes of a number: 20 hold any of 64 bit with its sign, the others are for zeros in front.
    /// </summary>
    public const int MaxTokenLength = 64;

    private readonly byte[] _pendingBytes = new byte[MaxTokenLength];
    private readonly Queue<PrimeRequest> _requests = new();
    private int _pendingLength;
    private bool _isTokenTooLong;
    private Instant _lastReceivedAt;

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
                _pendingBytes[_pendingLength++] = character;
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
            !_isTokenTooLong && IntegerParser.TryParse(_pendingBytes.AsSpan(0, _pendingLength), out var number)
                ? new PrimeRequest(number)
                : PrimeRequest.Invalid
        );
        (_pendingLength, _isTokenTooLong) = (0, false);
    }

    public bool TryDequeueRequest([NotNullWhen(true)] out PrimeRequest? request) => _requests.TryDequeue(out request);

    private static bool IsWhiteSpace(byte character) => character is (byte)' ' or (>= (byte)'\t' and <= (byte)'\r');
}
