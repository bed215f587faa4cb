namespace Ordo.StateMachine;

/// <summary>How a command ended. Every status except <see cref="Ok"/> is a rejection.</summary>
/// <remarks>
/// All modules share this enum. Each feature of the server translates its own statuses into errors, and
/// <c>CommandErrorsTests</c> fails for a status that none translates. The numeric values are stored in snapshots and
/// must never be reused. If a status has a payload, the summary of that status names the payload type.
/// </remarks>
public enum CommandStatus
{
    /// <summary>No command was executed.</summary>
    None = 0,

    /// <summary>The command succeeded.</summary>
    Ok = 1,

    /// <summary>
    /// The cluster has not reached the feature level that the command requires.
    /// </summary>
    FeatureLevelTooLow = 2,

    /// <summary>The command's credential was missing, revoked or replaced.</summary>
    Unauthenticated = 3,

    /// <summary>The command's user lacks the permission for it.</summary>
    Forbidden = 4,

    /// <summary>A quota is exhausted. The payload is <see cref="ExceededQuota"/>.</summary>
    QuotaExceeded = 5,

    /// <summary>
    /// The idempotency key belongs to a different request. The payload is <see cref="ReusedIdempotencyKey"/>. From
    /// feature level 2, it is instead the key's <see cref="IssuedIds"/> if they are document numbers and none is void.
    /// </summary>
    IdempotencyKeyReused = 6,

    /// <summary>
    /// The resource cannot be created, because it already exists with different settings. The payload is
    /// <see cref="SettingMismatch"/>.
    /// </summary>
    ConfigurationMismatch = 7,

    /// <summary>The session does not exist, has ended, or belongs to another user.</summary>
    SessionNotFound = 16,

    /// <summary>
    /// The client is too far ahead of its oldest pending request. A client numbers the requests in its session
    /// consecutively. A request number must be less than the oldest pending one plus
    /// <see cref="SessionRequestId.RequestWindowSize"/>.
    /// </summary>
    SessionWindowExceeded = 17,

    /// <summary>
    /// The client repeated a request after confirming that it had received the response. The session no longer stores
    /// that response. A response is also withheld once its document numbers are trimmed, because they may be void.
    /// </summary>
    ResponseDiscarded = 18,

    /// <summary>The client sent two different requests with the same request number in one session.</summary>
    RequestNumberReused = 19,

    /// <summary>The user does not exist.</summary>
    UserNotFound = 24,

    /// <summary>The change would leave the cluster without an admin.</summary>
    NoAdminRemaining = 25,

    /// <summary>The cluster has the maximum number of users.</summary>
    UserLimitExceeded = 26,

    /// <summary>The user exists with other settings.</summary>
    UserExists = 27,

    /// <summary>Another user has the same token or the same binding.</summary>
    CredentialInUse = 28,

    /// <summary>The user would have too many old tokens or too many bindings.</summary>
    CredentialLimitExceeded = 29,

    /// <summary>The user does not have the binding.</summary>
    BindingNotFound = 30,

    /// <summary>The user does not have the <see cref="UpdateUserCommand.ExpectedRules"/>.</summary>
    PermissionsChanged = 31,

    /// <summary>
    /// The sequence does not exist. From feature level 2, the payload is <see cref="DeletedSequence"/> for a deleted
    /// one.
    /// </summary>
    SequenceNotFound = 32,

    /// <summary>The sequence cannot issue that many IDs without exceeding <see cref="long.MaxValue"/>.</summary>
    SequenceExhausted = 33,

    /// <summary>
    /// The sequence was deleted, and creating it for this command could repeat its numbers. The payload is
    /// <see cref="DeletedSequence"/>.
    /// </summary>
    SequenceDeleted = 34,

    /// <summary>The sequence is suspended after a restore. The payload is <see cref="SuspendedSequence"/>.</summary>
    SequenceSuspended = 35,

    /// <summary>
    /// The operator's numbers in use do not mention the sequence, but it can resume only if they do. See
    /// <see cref="Suspension.MustBeNamed"/>.
    /// </summary>
    SequenceMustBeNamed = 36,

    /// <summary>The operator stated that the sequence has never issued a number, but it has.</summary>
    SequenceAlreadyUsed = 37,

    /// <summary>A sequence without a format needs a <see cref="ResumeEvidence.Omitted.SkipCount"/>.</summary>
    SkipRequired = 38,

    /// <summary>New names cannot resume while a sequence is suspended.</summary>
    SequencesStillSuspended = 39,

    /// <summary>The text is not a number of the sequence. The payload is <see cref="UnrecognizedNumber"/>.</summary>
    InvalidNumber = 40,

    /// <summary>The sequence has a register, whose idempotency keys cannot be expired.</summary>
    KeysArePermanent = 41,

    /// <summary>The sequence has already resumed, and skipped fewer IDs then than the command requests.</summary>
    SkipTooLate = 42,

    /// <summary>
    /// The sequence was deleted, and a restore may have lost its last IDs. It can be created again once a
    /// <see cref="ResumeSequenceCommand"/> has named it.
    /// </summary>
    DeletedSequenceMustBeNamed = 43,

    /// <summary>The sequence does not have the <see cref="DeleteSequenceCommand.ExpectedLastUseMs"/>.</summary>
    SequenceUsedMeanwhile = 44,

    /// <summary>The command needs a register of document numbers, but the sequence issues plain IDs.</summary>
    RegisterNotFound = 48,

    /// <summary>
    /// The request lacks a document date. The sequence needs one, because it issues document numbers.
    /// </summary>
    DateRequired = 49,

    /// <summary>
    /// The document date falls in a year, month or day that an operator has closed to new numbers. The payload is
    /// <see cref="ClosedPeriod"/>.
    /// </summary>
    PeriodClosed = 50,

    /// <summary>
    /// The register has no such period. From feature level 2, the payload is <see cref="PeriodNaming"/>.
    /// </summary>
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

    /// <summary>
    /// The ID matches several document numbers. For example, 17 matches both R-2026-00017 and R-2027-00017.
    /// </summary>
    NumberAmbiguous = 55,

    /// <summary>The register has entries. Only a purge deletes it, and only if their periods are closed.</summary>
    RegisterNotEmpty = 58,

    /// <summary>The register was trimmed or recreated after the client began to read it.</summary>
    RegisterChanged = 59,

    /// <summary>
    /// The date fields of the format do not suit the register's periods. For example, a format for monthly periods
    /// lacks the month.
    /// </summary>
    InvalidFormat = 60,

    /// <summary>The new format could produce a duplicate of an issued document number.</summary>
    FormatConflict = 61,

    /// <summary>
    /// The format cannot change, because the requested period or the register's only period already has numbers.
    /// </summary>
    FormatImmutable = 62,

    /// <summary>The register's format has a series, but the request or the new format has none.</summary>
    SeriesRequired = 63,

    /// <summary>The request or the new format has a series, but the register's format has none.</summary>
    SeriesNotAllowed = 64,

    /// <summary>The series differs from another only by case. The payload is <see cref="ConflictingSeries"/>.</summary>
    SeriesConflict = 65,

    /// <summary>The register has the maximum number of series.</summary>
    SeriesLimitExceeded = 66,

    /// <summary>A number would exceed the maximum length. The payload is <see cref="OverlongNumber"/>.</summary>
    NumberTooLong = 67,

    /// <summary>
    /// The register would exceed <see cref="RegisterRules.MaxFormatHistory"/>, or it has series and has reached
    /// <see cref="SeriesRules.MaxFormatsPerRegister"/>.
    /// </summary>
    FormatLimitExceeded = 68,

    /// <summary>
    /// A counter would rise by more than <see cref="RegisterRules.MaxNumbersPerRange"/>. The payload is
    /// <see cref="DistantNumber"/>.
    /// </summary>
    NumberTooFarAhead = 71,

    /// <summary>A <see cref="TrimRegisterCommand"/> has deleted the entries of the period.</summary>
    PeriodTrimmed = 72,

    /// <summary>A period to trim is open. The payload is <see cref="RetainedPeriod"/>.</summary>
    PeriodNotClosed = 73,

    /// <summary>A period to trim is within its key retention. The payload is <see cref="RetainedPeriod"/>.</summary>
    KeysStillRetained = 74,

    /// <summary>The topic does not exist.</summary>
    TopicNotFound = 80,

    /// <summary>
    /// The topic ID in the command is outdated, because the topic was removed, recreated or restored.
    /// </summary>
    TopicReplaced = 81,

    /// <summary>The message has not been published yet, or has already been deleted from the topic.</summary>
    MessageNotFound = 82,

    /// <summary>The consumer does not exist.</summary>
    ConsumerNotFound = 83,

    /// <summary>The offset is beyond the end of the topic. The payload is <see cref="NearestOffset"/>.</summary>
    OffsetBeyondEnd = 84,

    /// <summary>
    /// The publisher required its messages to start at a specific offset, but the topic's next offset is different. The
    /// payload is <see cref="NearestOffset"/>.
    /// </summary>
    OffsetMismatch = 85,

    /// <summary>The messages at the offset were trimmed. The payload is <see cref="NearestOffset"/>.</summary>
    OffsetTrimmed = 90,

    /// <summary>The consumer was moved, recreated or restored after the message was fetched.</summary>
    ConsumerMoved = 91,

    /// <summary>The consumer has no dead letters to replay.</summary>
    NoDeadLetters = 92,

    /// <summary>The consumer has not finished its previous replay.</summary>
    ReplayInProgress = 93,

    /// <summary>A replay from this offset would leave dead letters on both sides of an earlier replay.</summary>
    EarlierDeadLetters = 94,

    /// <summary>The consumer has dead letters in another topic, which it could no longer replay.</summary>
    OtherDeadLetterTopic = 95,

    /// <summary>The lease does not exist, has ended, or belongs to another user.</summary>
    LeaseNotFound = 96,

    /// <summary>Other leases hold the lock.</summary>
    LockHeld = 97,

    /// <summary>The lease neither holds the lock nor waits for it.</summary>
    LockNotHeld = 98,

    /// <summary>The token in the command's <see cref="CommandFence"/> does not hold the lock.</summary>
    StaleFencingToken = 99,

    /// <summary>The lease has moved to another connection, or an earlier write of this connection is missing.</summary>
    StaleConnection = 100,

    /// <summary>The lease has reached <see cref="LockRules.MaxClaimsPerLease"/>.</summary>
    TooManyLockClaims = 101,

    // The payload of each of the following statuses is FailedTreeOperation.

    /// <summary>The node does not exist. For a creation, its parent does not exist.</summary>
    NodeNotFound = 112,

    /// <summary>A node with this path already exists.</summary>
    NodeExists = 113,

    /// <summary>The node does not have the expected version.</summary>
    NodeVersionMismatch = 114,

    /// <summary>The node cannot be deleted, because it has children.</summary>
    NodeNotEmpty = 115,

    /// <summary>The user has no permission on the path, or an ACL forbids the operation.</summary>
    NodeAccessDenied = 116,

    /// <summary>An ephemeral node cannot have children.</summary>
    ParentIsEphemeral = 117,

    /// <summary>The path breaks the rules of <see cref="TreePath"/>.</summary>
    InvalidPath = 118,

    /// <summary>The ACL is empty or too large, or has an invalid entry.</summary>
    InvalidAcl = 119,

    /// <summary>The TTL does not suit the lifetime, or an ephemeral node has no lease.</summary>
    InvalidNodeLifetime = 120,

    /// <summary>The data exceeds <see cref="TreeRules.MaxDataBytes"/>.</summary>
    NodeDataTooLarge = 121,

    /// <summary>The node cannot be deleted, because every tree has it.</summary>
    NodeIsBuiltIn = 122,

    /// <summary>The ephemeral nodes of the lease would exceed a limit in <see cref="TreeRules"/>.</summary>
    TooManyEphemerals = 123,

    /// <summary>A <see cref="ClosePeriodsCommand"/> ends after today and after the last period in use.</summary>
    PeriodNotBegun = 125,
}
