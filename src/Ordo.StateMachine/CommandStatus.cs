namespace Ordo.StateMachine;

/// <summary>How a command ended. Every status except <see cref="Ok"/> is a rejection.</summary>
/// <remarks>
/// All modules share this enum, so that the server can translate statuses into errors with one exhaustive switch. The
/// numeric values are stored in snapshots and must never be reused. If a status has a payload, the summary of that
/// status names the payload type.
/// </remarks>
public enum CommandStatus
{
    /// <summary>No command was executed.</summary>
    None = 0,

    /// <summary>The command succeeded.</summary>
    Ok = 1,

    /// <summary>
    /// The cluster has not reached the feature level that the command requires. The feature level is the version of the
    /// command set.
    /// </summary>
    FeatureLevelTooLow = 2,

    /// <summary>The command's credential was missing, revoked or replaced.</summary>
    Unauthenticated = 3,

    /// <summary>The command's user lacks the permission for it.</summary>
    Forbidden = 4,

    /// <summary>A quota is exhausted. The payload is <see cref="ExceededQuota"/>.</summary>
    QuotaExceeded = 5,

    /// <summary>
    /// The idempotency key belongs to a different request. The payload is <see cref="ReusedIdempotencyKey"/>.
    /// </summary>
    IdempotencyKeyReused = 6,

    /// <summary>
    /// The resource cannot be created, because it already exists with different settings. For a sequence, the payload
    /// is <see cref="SequenceSettings"/>.
    /// </summary>
    ConfigurationMismatch = 7,

    /// <summary>The session does not exist, has ended, or belongs to another user.</summary>
    SessionNotFound = 16,

    /// <summary>
    /// The request number is too far ahead. It exceeds the session's lowest pending request number by
    /// <see cref="SessionRequestId.RequestWindowSize"/> or more.
    /// </summary>
    SessionWindowExceeded = 17,

    /// <summary>The client has already acknowledged this request number, so its response was discarded.</summary>
    ResponseDiscarded = 18,

    /// <summary>The session used the request number for a different request.</summary>
    RequestNumberReused = 19,

    /// <summary>The user does not exist.</summary>
    UserNotFound = 24,

    /// <summary>The change would leave the cluster without an admin.</summary>
    NoAdminRemaining = 25,

    /// <summary>The cluster has the maximum number of users.</summary>
    UserLimitExceeded = 26,

    /// <summary>The sequence does not exist.</summary>
    SequenceNotFound = 32,

    /// <summary>The sequence cannot issue that many IDs without exceeding <see cref="long.MaxValue"/>.</summary>
    SequenceExhausted = 33,

    /// <summary>
    /// The sequence was removed and must be created explicitly. The payload is <see cref="RemovedSequence"/>.
    /// </summary>
    SequenceRemoved = 34,

    /// <summary>
    /// The sequence or period is blocked (fenced) after a restore, because it may have issued numbers that the backup
    /// lacks. The payload is <see cref="FencedSequence"/> or <see cref="FencedPeriod"/>.
    /// </summary>
    FencedAfterRestore = 35,

    /// <summary>
    /// The restored sequence can be unblocked only by a request that states its last used number. The latest backup
    /// does not show where the sequence ended. See <see cref="RestoreFenceState.Inherited"/>.
    /// </summary>
    LastNumberRequired = 36,

    /// <summary>
    /// A request to unblock a restored sequence states that the sequence was never used, but the sequence has issued
    /// numbers.
    /// </summary>
    SequenceAlreadyUsed = 37,

    /// <summary>The sequence has no format, so it has no register.</summary>
    RegisterNotFound = 48,

    /// <summary>The sequence has a format, so the request must include a document date.</summary>
    DateRequired = 49,

    /// <summary>The document date falls in a closed period. The payload is <see cref="ClosedPeriod"/>.</summary>
    PeriodClosed = 50,

    /// <summary>The register has no such period.</summary>
    PeriodNotFound = 51,

    /// <summary>
    /// The request is a retry, and a number that the first attempt received is now void. The payload is
    /// <see cref="IssuedIds"/>.
    /// </summary>
    NumberVoided = 52,

    /// <summary>The number to void is already void. The payload is <see cref="VoidedNumber"/>.</summary>
    NumberAlreadyVoided = 53,

    /// <summary>The register has not issued this number.</summary>
    NumberNotFound = 54,

    /// <summary>Several periods have issued a number with this ID.</summary>
    NumberAmbiguous = 55,

    /// <summary>The number was archived and removed from the register.</summary>
    NumberArchived = 56,

    /// <summary>
    /// A request to unblock a register after a restore must state the last used numbers in the register's format.
    /// </summary>
    FormattedNumberRequired = 57,

    /// <summary>The register cannot be removed, because it has numbers that are not archived.</summary>
    RegisterNotEmpty = 58,

    /// <summary>Numbers were voided or archived after the register was read.</summary>
    RegisterChanged = 59,

    /// <summary>
    /// The date fields of the format do not suit the register's periods. For example, a format for monthly periods
    /// lacks the month.
    /// </summary>
    InvalidFormat = 60,

    /// <summary>The new format could produce the text of a number that was already issued.</summary>
    FormatConflict = 61,

    /// <summary>
    /// The format cannot change, because the register never restarts its numbering and has already issued numbers.
    /// </summary>
    FormatImmutable = 62,

    /// <summary>The topic does not exist.</summary>
    TopicNotFound = 80,

    /// <summary>
    /// The topic ID in the command is outdated, because the topic was removed, recreated or restored.
    /// </summary>
    TopicReplaced = 81,

    /// <summary>The message was trimmed, or has not been published yet.</summary>
    MessageNotFound = 82,

    /// <summary>The consumer does not exist.</summary>
    ConsumerNotFound = 83,

    /// <summary>The offset is beyond the end of the topic. The payload is <see cref="NextTopicOffset"/>.</summary>
    OffsetBeyondEnd = 84,

    /// <summary>
    /// The first message would not get the expected offset. The payload is <see cref="NextTopicOffset"/>.
    /// </summary>
    OffsetMismatch = 85,

    /// <summary>The message cannot be skipped, because a checkpoint shows that a replica has applied it.</summary>
    MessageAlreadyApplied = 86,

    /// <summary>The topic has a newer checkpoint. The uploaded parts were discarded.</summary>
    CheckpointOutdated = 87,

    /// <summary>Parts of the checkpoint are missing, usually because another upload has replaced them.</summary>
    CheckpointIncomplete = 88,

    /// <summary>The uploaded parts exceed the fixed size limit of a checkpoint.</summary>
    CheckpointTooLarge = 89,
}
