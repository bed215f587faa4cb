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
    : Exception(message, innerException);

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
/// The replica cannot return the result of a submitted command. Either the command was applied and its result is no
/// longer stored, or an admin told the replicas to skip the command.
/// </summary>
/// <remarks>Do not submit the command with another key, which would apply it twice. Read the state instead.</remarks>
/// <param name="offset">See <see cref="Offset"/>.</param>
/// <param name="message">What happened, and what to do.</param>
public sealed class OrdoResultExpiredException(long offset, string message) : OrdoException(message)
{
    /// <summary>The offset of the command.</summary>
    public long Offset { get; } = offset;
}

/// <summary>
/// The topic cannot be read from the requested position. The messages were trimmed, the topic was recreated or
/// restored, or the offset is beyond the end of the topic.
/// </summary>
/// <remarks>A retry at the same cursor does not help. Continue from <see cref="ResumeCursor"/>.</remarks>
/// <param name="checkpointOffset">See <see cref="CheckpointOffset"/>.</param>
/// <param name="resumeCursor">See <see cref="ResumeCursor"/>.</param>
/// <param name="message">The cause, and what to do.</param>
/// <param name="innerException">The underlying failure, or null.</param>
public sealed class OrdoOffsetOutOfRangeException(
    long? checkpointOffset,
    TopicCursor resumeCursor,
    string message,
    Exception? innerException = null
) : OrdoException(message, innerException)
{
    /// <summary>Gets the offset of the newest checkpoint, or null if there is none.</summary>
    public long? CheckpointOffset { get; } = checkpointOffset;

    /// <summary>
    /// Gets the cursor at which reading can continue. It points to the first message after the newest checkpoint, or to
    /// the oldest retained message if there is no checkpoint.
    /// </summary>
    public TopicCursor ResumeCursor { get; } = resumeCursor;
}
