namespace Ordo.Client;

/// <summary>The base class of the exceptions for a failed call.</summary>
/// <remarks>
/// There are three main kinds of failure, and none derives from another. After <see cref="OrdoRejectedException"/>,
/// nothing happened and a retry fails again. After <see cref="OrdoUnavailableException"/>, nothing happened and a retry
/// may succeed. After <see cref="OrdoOutcomeUnknownException"/>, the call may have taken effect.
/// </remarks>
/// <param name="message">The cause, and what to do.</param>
/// <param name="innerException">The underlying failure, or null.</param>
public abstract class OrdoException(string message, Exception? innerException = null)
    : Exception(message, innerException)
{
    /// <summary>Throwing an exception changes its stack trace, so callers must not share one.</summary>
    internal OrdoException Copy() => (OrdoException)MemberwiseClone();
}

/// <summary>The call had no effect and will have none later. A retry is safe and may succeed.</summary>
/// <param name="message">The cause, and what to do.</param>
/// <param name="innerException">The underlying failure, or null.</param>
public sealed class OrdoUnavailableException(string message, Exception? innerException = null)
    : OrdoException(message, innerException);

/// <summary>The call was rejected and had no effect. A retry fails in the same way until the cause is fixed.</summary>
/// <remarks>A handler for <see cref="OrdoUnavailableException"/> does not catch this exception.</remarks>
/// <param name="errorCode">See <see cref="ErrorCode"/>.</param>
/// <param name="message">The cause, and what to do.</param>
/// <param name="innerException">The underlying failure, or null.</param>
public sealed class OrdoRejectedException(OrdoErrorCode errorCode, string message, Exception? innerException = null)
    : OrdoException(message, innerException)
{
    /// <summary>Gets the reason for the rejection.</summary>
    public OrdoErrorCode ErrorCode { get; } = errorCode;

    /// <summary>
    /// Gets the first document number of the idempotency key after <see cref="OrdoErrorCode.KeyReused"/>. It is null
    /// for any other error, for plain IDs and messages, and if a number of that key is void.
    /// </summary>
    public string? Number { get; init; }

    /// <summary>
    /// Gets the date of <see cref="Number"/>, or null. For the same document, repeat the request with this date.
    /// </summary>
    public DateOnly? Date { get; init; }
}

/// <summary>
/// The request was sent, but no result arrived. The request may have taken effect, or may take effect later.
/// </summary>
/// <remarks>
/// A retry with the same idempotency key returns the result. Without a key, the cluster may have issued an ID that no
/// caller ever receives.
/// </remarks>
/// <param name="message">The cause, and what to do.</param>
/// <param name="innerException">The underlying failure, or null.</param>
public sealed class OrdoOutcomeUnknownException(string message, Exception? innerException = null)
    : OrdoException(message, innerException);

/// <summary>
/// The topic cannot be read from the requested position. The messages were trimmed, the topic was recreated or
/// restored, or the offset is beyond the end of the topic.
/// </summary>
/// <remarks>A retry at the same cursor does not help. Continue from <see cref="ResumeCursor"/>.</remarks>
/// <param name="resumeCursor">See <see cref="ResumeCursor"/>.</param>
/// <param name="message">The cause, and what to do.</param>
/// <param name="innerException">The underlying failure, or null.</param>
public sealed class OrdoOffsetOutOfRangeException(
    TopicCursor resumeCursor,
    string message,
    Exception? innerException = null
) : OrdoException(message, innerException)
{
    /// <summary>Gets the cursor of the oldest retained message, at which reading can continue.</summary>
    public TopicCursor ResumeCursor { get; } = resumeCursor;
}
