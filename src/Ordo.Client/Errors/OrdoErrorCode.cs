namespace Ordo.Client;

/// <summary>Why a request failed. Each value corresponds to one error code of the HTTP and gRPC APIs.</summary>
public enum OrdoErrorCode
{
    /// <summary>A field of the request is outside its limits. The message says what is allowed.</summary>
    InvalidRequest = 0,

    /// <summary>
    /// The member could not process the request, for example because it cannot reach a quorum. The request had no
    /// effect.
    /// </summary>
    Unavailable = 1,

    /// <summary>The deadline passed. The request may have taken effect, or may take effect later.</summary>
    OutcomeUnknown = 2,

    /// <summary>The request is not possible in the current state of the cluster. The message says why.</summary>
    Rejected = 3,

    /// <summary>The client has no valid token or certificate.</summary>
    Unauthenticated = 4,

    /// <summary>Authentication has failed too often from the client's address.</summary>
    TooManyAuthenticationFailures = 5,

    /// <summary>The user lacks the required permission.</summary>
    Forbidden = 6,

    /// <summary>The user does not exist.</summary>
    UserNotFound = 7,

    /// <summary>
    /// At least one user must keep the admin permission for the whole cluster. The change would leave no such user.
    /// </summary>
    LastAdmin = 8,

    /// <summary>The cluster has the maximum number of users.</summary>
    UserLimitExceeded = 9,

    /// <summary>
    /// The client session has ended, or belongs to another user. The outcome of earlier attempts is unknown.
    /// </summary>
    SessionNotFound = 10,

    /// <summary>
    /// The client sent too many newer requests in its session while an older request was still waiting for a response.
    /// </summary>
    SessionWindowExceeded = 11,

    /// <summary>The client gave two different requests the same request number within one session.</summary>
    RequestNumberReused = 12,

    /// <summary>
    /// The client repeated a request whose response the cluster has deleted. The cluster deletes a response once the
    /// client reports that it no longer needs it.
    /// </summary>
    ResponseDiscarded = 13,

    /// <summary>The idempotency key was used for a different request.</summary>
    IdempotencyKeyReused = 14,

    /// <summary>The idempotency key was never used, or has expired.</summary>
    IdempotencyKeyNotFound = 15,

    /// <summary>A quota leaves no space for another sequence.</summary>
    SequenceQuotaExceeded = 16,

    /// <summary>A quota leaves no space for another idempotency key.</summary>
    KeyQuotaExceeded = 17,

    /// <summary>A quota leaves no space for more document numbers.</summary>
    RegisterQuotaExceeded = 18,

    /// <summary>A quota leaves no space for another topic, consumer or message.</summary>
    TopicQuotaExceeded = 19,

    /// <summary>The quota for client sessions is exhausted.</summary>
    SessionQuotaExceeded = 20,

    /// <summary>
    /// The quota for stored responses is exhausted. The cluster stores responses so that it can answer retries.
    /// </summary>
    ResponseQuotaExceeded = 21,

    /// <summary>The sequence does not exist.</summary>
    SequenceNotFound = 22,

    /// <summary>The sequence was removed. It must be created explicitly before it issues IDs again.</summary>
    SequenceRemoved = 23,

    /// <summary>The requested IDs would exceed 2⁶³ − 1, or the capacity of the period.</summary>
    SequenceExhausted = 24,

    /// <summary>The sequence or topic exists with different settings, or the lock has a different limit.</summary>
    ConfigurationMismatch = 25,

    /// <summary>
    /// The cluster was restored from a backup. To avoid duplicates, the sequence issues no IDs until an admin resumes
    /// it with <c>ordo seq resume</c>.
    /// </summary>
    SequenceSuspended = 26,

    /// <summary>The request needs a sequence with a number format, but this sequence issues plain IDs.</summary>
    NotARegister = 27,

    /// <summary>
    /// The request has no document date, such as an invoice date. A sequence with a format requires one.
    /// </summary>
    DateMissing = 28,

    /// <summary>The register has no such period.</summary>
    PeriodNotFound = 29,

    /// <summary>The document date falls in a closed period. A closed period issues no more numbers.</summary>
    PeriodClosed = 30,

    /// <summary>The register has not issued this number.</summary>
    NumberNotFound = 31,

    /// <summary>
    /// The sequence cannot continue after this number. The number does not match the sequence's format, or it is so far
    /// ahead that it is probably mistyped.
    /// </summary>
    NumberInvalid = 32,

    /// <summary>
    /// The ID occurs in several periods. For example, 42 could mean <c>R-2026-00042</c> or <c>R-2027-00042</c>. Specify
    /// the formatted number.
    /// </summary>
    NumberAmbiguous = 33,

    /// <summary>The request refers to a voided number, either directly or through an idempotency key.</summary>
    NumberVoided = 34,

    /// <summary>The number has been archived and is no longer in the register.</summary>
    NumberArchived = 35,

    /// <summary>The register cannot be removed, because it has numbers that are not archived.</summary>
    RegisterNotEmpty = 36,

    /// <summary>
    /// Numbers were voided or archived after the client started to read the register. Read the register again.
    /// </summary>
    RegisterChanged = 37,

    /// <summary>The new format could produce a number that the register has already issued.</summary>
    FormatConflict = 38,

    /// <summary>
    /// The format cannot be changed, because the requested period already has numbers, or because the numbering of
    /// this sequence never restarts. A sequence with series is also limited to 16 formats.
    /// </summary>
    FormatImmutable = 39,

    /// <summary>The topic does not exist.</summary>
    TopicNotFound = 40,

    /// <summary>The message was deleted from the topic, or has not been published yet.</summary>
    MessageNotFound = 41,

    /// <summary>The topic has no such consumer.</summary>
    ConsumerNotFound = 42,

    /// <summary>The publisher specified an expected offset, but the topic's next offset is different.</summary>
    OffsetMismatch = 43,

    /// <summary>
    /// The topic cannot be read from the requested position. See <see cref="OrdoOffsetOutOfRangeException"/>.
    /// </summary>
    OffsetOutOfRange = 44,

    /// <summary>The topic has no such checkpoint.</summary>
    CheckpointNotFound = 45,

    /// <summary>
    /// The checkpoint was not saved, because the topic already has one at a later offset.
    /// </summary>
    CheckpointOutdated = 46,

    /// <summary>
    /// The checkpoint was not saved, because another checkpoint upload started before this upload finished.
    /// </summary>
    CheckpointIncomplete = 47,

    /// <summary>The readiness check of the member failed.</summary>
    NotReady = 48,

    /// <summary>The member is not the leader, and knows no leader to which it could forward the request.</summary>
    NotLeader = 49,

    /// <summary>The leadership transfer failed, because no other member became the leader in time.</summary>
    LeaderTransferFailed = 50,

    /// <summary>
    /// The configured endpoints belong to several clusters, or to an unexpected cluster. The client library raises this
    /// error itself.
    /// </summary>
    ClusterMismatch = 51,

    /// <summary>The HTTP path does not exist.</summary>
    PathNotFound = 52,

    /// <summary>The HTTP path does not support this method.</summary>
    MethodNotAllowed = 53,

    /// <summary>The HTTP request body exceeds its limit.</summary>
    BodyTooLarge = 54,

    /// <summary>The HTTP request body has the wrong content type.</summary>
    UnsupportedMediaType = 55,

    /// <summary>The member does not accept the host name in the HTTP request.</summary>
    HostNotAllowed = 56,

    /// <summary>The HTTP request comes from a web page whose origin is not allowed.</summary>
    CrossOrigin = 57,

    /// <summary>The lease does not exist, has ended, or belongs to another user.</summary>
    LeaseNotFound = 58,

    /// <summary>Another lease holds the lock.</summary>
    LockHeld = 59,

    /// <summary>The lease neither holds the lock nor waits for it.</summary>
    LockNotHeld = 60,

    /// <summary>The write was conditional on a lock, and its fencing token does not hold that lock.</summary>
    StaleFencingToken = 61,

    /// <summary>A quota leaves no space for another lease.</summary>
    LeaseQuotaExceeded = 62,

    /// <summary>A quota leaves no space for another holder or waiter of a lock.</summary>
    LockQuotaExceeded = 63,

    /// <summary>The node does not exist. For a creation, its parent does not exist.</summary>
    NodeNotFound = 64,

    /// <summary>A node with this path already exists.</summary>
    NodeExists = 65,

    /// <summary>The node does not have the expected version.</summary>
    NodeVersionMismatch = 66,

    /// <summary>The node cannot be deleted, because it has children.</summary>
    NodeNotEmpty = 67,

    /// <summary>The user has no permission on the path, or an ACL forbids the operation.</summary>
    NodeAccessDenied = 68,

    /// <summary>The operation breaks a rule or a limit of the tree, for example with an invalid ACL.</summary>
    InvalidNodeOperation = 69,

    /// <summary>A quota leaves no space for more data in the tree.</summary>
    TreeQuotaExceeded = 70,

    /// <summary>
    /// The register's format has <c>{series}</c> and the request or the new format has no series, or the reverse.
    /// </summary>
    SeriesMismatch = 71,

    /// <summary>The series differs from another series of the register only by case.</summary>
    SeriesConflict = 72,

    /// <summary>The register already has 10,000 series.</summary>
    SeriesLimitExceeded = 73,

    /// <summary>A number would exceed <see cref="NumberFormat.MaxLength"/>. No number was consumed.</summary>
    NumberTooLong = 74,

    /// <summary>The cluster cannot be initialized, because it already exists. Nothing was changed.</summary>
    AlreadyInitialized = 75,

    /// <summary>The consumer was moved, recreated or restored after the message was fetched. Fetch again.</summary>
    ConsumerMoved = 76,
}
