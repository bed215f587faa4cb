namespace Ordo.Client;

/// <summary>A call that did not get what it asked for.</summary>
/// <remarks>
/// There are three main kinds of failure, and none derives from another. After <see cref="OrdoRejectedException"/>,
/// nothing happened and a retry fails again. After <see cref="OrdoUnavailableException"/>, nothing happened and a retry
/// may succeed. After <see cref="OrdoOutcomeUnknownException"/>, the call may have taken effect.
/// </remarks>
/// <param name="message">A sentence that says what to do.</param>
public abstract class OrdoException(string message, Exception? innerException = null)
    : Exception(message, innerException);

/// <summary>Nothing happened, and nothing of the call will take effect later: asking again is safe.</summary>
public sealed class OrdoUnavailableException(string message, Exception? innerException = null)
    : OrdoException(message, innerException);

/// <summary>Nothing happened, and the same call is refused again until something else changes.</summary>
/// <remarks>A handler for <see cref="OrdoUnavailableException"/> does not catch this exception.</remarks>
public sealed class OrdoRejectedException(OrdoErrorCode errorCode, string message, Exception? innerException = null)
    : OrdoException(message, innerException)
{
    /// <summary>Why.</summary>
    public OrdoErrorCode ErrorCode { get; } = errorCode;
}

/// <summary>Why a call was refused.</summary>
public enum OrdoErrorCode
{
    /// <summary>The member holds the request for wrong; its sentence says what is allowed.</summary>
    InvalidRequest = 0,

    /// <summary>There is no such sequence, and none was to be created.</summary>
    SequenceNotFound = 1,

    /// <summary>The sequence exists with another start, step or retention of keys.</summary>
    ConfigurationMismatch = 2,

    /// <summary>The sequence cannot give that many ids up to 2⁶³ − 1.</summary>
    SequenceExhausted = 3,

    /// <summary>The key was used for another request.</summary>
    IdempotencyKeyReused = 4,

    /// <summary>There is no room for another key, sequence, session or answer.</summary>
    QuotaExceeded = 5,

    /// <summary>The members listed do not belong to one cluster, or not to the one that the options name.</summary>
    ClusterMismatch = 6,

    /// <summary>The sequence was removed, and only a create brings its name back.</summary>
    SequenceRemoved = 7,

    /// <summary>There is no such topic, and none was to be created.</summary>
    TopicNotFound = 8,

    /// <summary>There is no such message: it was let go, or not published yet.</summary>
    MessageNotFound = 9,

    /// <summary>There is a newer checkpoint.</summary>
    CheckpointOutdated = 10,

    /// <summary>The cluster does not know who asks, or he has no right to do this.</summary>
    AccessDenied = 11,

    /// <summary>
    /// The cluster was restored from a backup, and nobody has said yet from where on the sequence goes on.
    /// </summary>
    FencedAfterRestore = 12,

    /// <summary>The number is void, or one that the key got before is.</summary>
    NumberVoided = 13,

    /// <summary>The period of the date is closed.</summary>
    PeriodClosed = 14,

    /// <summary>The sequence has given no such number.</summary>
    NumberNotFound = 15,
}

/// <summary>
/// A replica's command is in its topic and has been applied, unless it was skipped, but its result is not available.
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
/// A read cannot continue at its cursor. The messages were trimmed, the topic was recreated or restored, or the offset
/// is beyond the end of the topic.
/// </summary>
/// <remarks>A retry at the same cursor does not help. Continue from <see cref="ResumeCursor"/>.</remarks>
/// <param name="checkpointOffset">See <see cref="CheckpointOffset"/>.</param>
/// <param name="resumeCursor">See <see cref="ResumeCursor"/>.</param>
/// <param name="message">A sentence that says what to do.</param>
public sealed class OrdoOffsetOutOfRangeException(
    long checkpointOffset,
    TopicCursor resumeCursor,
    string message,
    Exception? innerException = null
) : OrdoException(message, innerException)
{
    /// <summary>The offset of the newest checkpoint, to go on from its state; 0 when there is none.</summary>
    public long CheckpointOffset { get; } = checkpointOffset;

    /// <summary>The first message behind the checkpoint, or the first that is kept.</summary>
    public TopicCursor ResumeCursor { get; } = resumeCursor;
}

/// <summary>The time-out passed after the request had left: it may have taken effect, and it may still.</summary>
/// <remarks>
/// Asking again with the same key settles it. Without a key nobody knows the id that may have been given.
/// </remarks>
public sealed class OrdoOutcomeUnknownException(string message, Exception? innerException = null)
    : OrdoException(message, innerException);

/// <summary>The caller's token was cancelled after its request had left, so that it may be done all the same.</summary>
/// <remarks>
/// Until the time-out the client waits in the caller's place: <see cref="Outcome"/> has the ids or offsets.
/// </remarks>
public sealed class OrdoCanceledException(Task<IdRange> outcome, CancellationToken cancellationToken)
    : OperationCanceledException(
        "The wait was cancelled after the request had left; what becomes of it is told by Outcome.",
        cancellationToken
    )
{
    /// <summary>Completes with the ids that were given and that nobody has; nobody need look at it.</summary>
    /// <remarks>
    /// Fails with <see cref="OrdoUnavailableException"/> or <see cref="OrdoRejectedException"/> when none were given,
    /// or with <see cref="OrdoOutcomeUnknownException"/>.
    /// </remarks>
    public Task<IdRange> Outcome { get; } = outcome;
}
