namespace Ordo.StateMachine;

/// <summary>How a command ended. The numbers stand in snapshots and are never given to another meaning.</summary>
public enum CommandStatus
{
    /// <summary>No command was executed.</summary>
    None = 0,

    /// <summary>Done.</summary>
    Ok = 1,

    /// <summary>There is no sequence, or no topic, of that name.</summary>
    NotFound = 2,

    /// <summary>
    /// The sequence exists with another start, step or key retention (the result tells), or the topic with other
    /// limits.
    /// </summary>
    ConfigurationMismatch = 3,

    /// <summary>The sequence cannot give that many ids below 2⁶³; nothing changed.</summary>
    SequenceExhausted = 4,

    /// <summary>The key was used for another request and is not expired; nothing changed.</summary>
    IdempotencyKeyReused = 5,

    /// <summary>The quota for idempotency keys is exhausted. Nothing changed.</summary>
    KeyQuotaExceeded = 6,

    /// <summary>The quota for sequences is exhausted. Nothing changed.</summary>
    SequenceQuotaExceeded = 7,

    /// <summary>The session does not exist, has ended, or belongs to another user. Nothing changed.</summary>
    SessionNotFound = 8,

    /// <summary>
    /// The number is too far above the lowest awaited one (<see cref="SessionRequestId.RequestWindowSize"/>); nothing changed.
    /// </summary>
    SessionWindowExceeded = 9,

    /// <summary>
    /// The client said that it no longer waits for this number, so its answer is gone; nothing changed.
    /// </summary>
    ResponseDiscarded = 10,

    /// <summary>The quota for sessions is exhausted. Nothing changed.</summary>
    SessionQuotaExceeded = 11,

    /// <summary>The quota for the responses that sessions store is exhausted. Nothing changed.</summary>
    ResponseQuotaExceeded = 12,

    /// <summary>The session used the request number for another request; nothing changed.</summary>
    RequestNumberReused = 13,

    /// <summary>
    /// The sequence was removed, and only a create brings its name back; nothing changed. The result has its next id.
    /// </summary>
    SequenceRemoved = 14,

    /// <summary>The cluster is at a feature level that has no such command; nothing changed.</summary>
    FeatureLevelTooLow = 15,

    /// <summary>The quota for topics is exhausted. Nothing changed.</summary>
    TopicQuotaExceeded = 16,

    /// <summary>There is no such message, or none any more; nothing changed.</summary>
    MessageNotFound = 17,

    /// <summary>The checkpoint is not above the last one; it was dropped.</summary>
    CheckpointOutdated = 18,

    /// <summary>Parts of the checkpoint are missing, as another one was begun; nothing changed.</summary>
    CheckpointIncomplete = 19,

    /// <summary>Nobody would be left who may do everything; nothing changed.</summary>
    NoAdminRemaining = 20,

    /// <summary>There is no room for another user; nothing changed.</summary>
    UserLimitExceeded = 21,

    /// <summary>The cluster was restored, and the sequence or the period is still fenced; nothing changed.</summary>
    /// <remarks>
    /// The result has the time of the backup instead of an expiry. It also has the next ID according to the backup, or,
    /// for a period, the last number and how it is printed.
    /// </remarks>
    FencedAfterRestore = 22,

    /// <summary>The sequence has no format, so that it gives ids and no numbers with a text; nothing changed.</summary>
    RegisterNotFound = 23,

    /// <summary>
    /// The sequence has a format, and the request does not say what the document is dated; nothing changed.
    /// </summary>
    DateRequired = 24,

    /// <summary>
    /// The period of the date is closed; nothing changed. The result has the time of closing instead of an expiry.
    /// </summary>
    PeriodClosed = 25,

    /// <summary>The quota for registers is exhausted. Nothing changed.</summary>
    RegisterQuotaExceeded = 26,

    /// <summary>The number is void, or one that the key got is; nothing changed.</summary>
    /// <remarks>The result has the number, and when it was marked if that was asked for.</remarks>
    NumberVoided = 27,

    /// <summary>The register has given no such number; nothing changed.</summary>
    NumberNotFound = 28,

    /// <summary>Several periods have given a number of this id; nothing changed.</summary>
    NumberAmbiguous = 29,

    /// <summary>The number was archived and removed; nothing changed.</summary>
    NumberArchived = 30,

    /// <summary>The register has no such period; nothing changed.</summary>
    PeriodNotFound = 31,

    /// <summary>The register holds numbers that are not archived, so that it is not removed.</summary>
    RegisterNotEmpty = 32,

    /// <summary>A number was voided after the archive had been written; nothing was removed.</summary>
    RegisterChanged = 33,

    /// <summary>It is no format for the periods of the sequence; nothing changed.</summary>
    InvalidFormat = 34,

    /// <summary>A number of the new format could have the text of one that was given; nothing changed.</summary>
    FormatConflict = 35,

    /// <summary>Numbers that never start again keep their format; nothing changed.</summary>
    FormatImmutable = 36,

    /// <summary>The command's credential was missing, revoked or replaced. Nothing changed.</summary>
    Unauthenticated = 37,

    /// <summary>The command's user lacks the permission for it. Nothing changed.</summary>
    Forbidden = 38,

    /// <summary>The quota for consumers is exhausted. Nothing changed.</summary>
    ConsumerQuotaExceeded = 39,

    /// <summary>The quota for messages and checkpoints is exhausted, and nothing more can be trimmed.</summary>
    MessageQuotaExceeded = 40,
}
