namespace Ordo.Client;

/// <summary>A call that did not get what it asked for.</summary>
/// <remarks>
/// With <see cref="OrdoNotDoneException"/> nothing happened; with <see cref="OrdoUnknownException"/> it may have.
/// </remarks>
/// <param name="message">A sentence that says what to do.</param>
public abstract class OrdoException(string message, Exception? innerException = null)
    : Exception(message, innerException);

/// <summary>Nothing happened, and nothing of the call will take effect later: asking again is safe.</summary>
public class OrdoNotDoneException(string message, Exception? innerException = null)
    : OrdoException(message, innerException);

/// <summary>Nothing happened, and the same call is refused again until something else changes.</summary>
public sealed class OrdoRefusedException(OrdoRefusal refusal, string message, Exception? innerException = null)
    : OrdoNotDoneException(message, innerException)
{
    /// <summary>Why.</summary>
    public OrdoRefusal Refusal { get; } = refusal;
}

/// <summary>Why a call was refused.</summary>
public enum OrdoRefusal
{
    /// <summary>The member holds the request for wrong; its sentence says what is allowed.</summary>
    Invalid = 0,

    /// <summary>There is no such sequence, and none was to be created.</summary>
    UnknownSequence = 1,

    /// <summary>The sequence exists with another start, step or retention of keys.</summary>
    Differs = 2,

    /// <summary>The sequence cannot give that many ids up to 2⁶³ − 1.</summary>
    Exhausted = 3,

    /// <summary>The key was used for another request.</summary>
    KeyReused = 4,

    /// <summary>There is no room for another key, sequence, session or answer.</summary>
    Full = 5,

    /// <summary>The members listed do not belong to one cluster, or not to the one that the options name.</summary>
    WrongCluster = 6,

    /// <summary>The sequence was removed, and only a create brings its name back.</summary>
    Removed = 7,

    /// <summary>There is no such topic, and none was to be created.</summary>
    UnknownTopic = 8,

    /// <summary>There is no such message: it was let go, or not published yet.</summary>
    NoMessage = 9,

    /// <summary>There is a newer checkpoint.</summary>
    CheckpointOld = 10,

    /// <summary>The cluster does not know who asks, or he has no right to do this.</summary>
    NotAllowed = 11,

    /// <summary>
    /// The cluster was restored from a backup, and nobody has said yet from where on the sequence goes on.
    /// </summary>
    Restored = 12,

    /// <summary>The number is void, or one that the key got before is.</summary>
    Void = 13,

    /// <summary>The period of the date is closed.</summary>
    PeriodClosed = 14,

    /// <summary>The sequence has given no such number.</summary>
    NoNumber = 15,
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
/// <param name="checkpoint">See <see cref="Checkpoint"/>.</param>
/// <param name="next">See <see cref="Next"/>.</param>
/// <param name="message">A sentence that says what to do.</param>
public sealed class OrdoHistoryGoneException(
    long checkpoint,
    TopicPlace next,
    string message,
    Exception? innerException = null
) : OrdoNotDoneException(message, innerException)
{
    /// <summary>The offset of the newest checkpoint, to go on from its state; 0 when there is none.</summary>
    public long Checkpoint { get; } = checkpoint;

    /// <summary>The first message behind the checkpoint, or the first that is kept.</summary>
    public TopicPlace Next { get; } = next;
}

/// <summary>The time-out passed after the request had left: it may have taken effect, and it may still.</summary>
/// <remarks>
/// Asking again with the same key settles it. Without a key nobody knows the id that may have been given.
/// </remarks>
public sealed class OrdoUnknownException(string message, Exception? innerException = null)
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
    /// Fails with <see cref="OrdoNotDoneException"/> when none were given, or with <see cref="OrdoUnknownException"/>.
    /// </remarks>
    public Task<IdRange> Outcome { get; } = outcome;
}
