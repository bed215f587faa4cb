namespace Ordo.Client;

/// <summary>Why a request failed. Each value corresponds to one error code of the HTTP and gRPC APIs.</summary>
public enum OrdoErrorCode
{
    /// <summary>The request is malformed, or a field is outside its limits. The message says what is allowed.</summary>
    Invalid = 0,

    /// <summary>The request had no effect, for example because the member cannot reach a quorum.</summary>
    Unavailable = 1,

    /// <summary>The deadline passed. The request may have taken effect, or may take effect later.</summary>
    OutcomeUnknown = 2,

    /// <summary>The request is not possible in the current state of the cluster. The message says why.</summary>
    Rejected = 3,

    /// <summary>The client has no valid token or certificate.</summary>
    Unauthenticated = 4,

    /// <summary>Authentication has failed too often from the client's address.</summary>
    TooManyFailures = 5,

    /// <summary>The user lacks the required permission, or a browser's origin or host name is not allowed.</summary>
    Forbidden = 6,

    /// <summary>A quota is full. The message says which one, and how an operator can free it.</summary>
    QuotaExceeded = 7,

    /// <summary>
    /// The user, client session, idempotency key, period, number, message or checkpoint does not exist.
    /// </summary>
    NotFound = 8,

    /// <summary>The node exists, the user exists with other settings, or another user has the token.</summary>
    AlreadyExists = 9,

    /// <summary>The node has children, or the register has entries that are not archived.</summary>
    NotEmpty = 10,

    /// <summary>The sequence, topic or lock exists with other settings.</summary>
    ConfigurationMismatch = 11,

    /// <summary>The client session has ended. The outcome of earlier attempts of the request is unknown.</summary>
    SessionNotFound = 12,

    /// <summary>The client has acknowledged the response to this request, so it is no longer stored.</summary>
    ResponseDiscarded = 13,

    /// <summary>No more responses can be stored until the client acknowledges earlier ones.</summary>
    ResponseQuotaExceeded = 14,

    /// <summary>The idempotency key was used for a different request.</summary>
    KeyReused = 15,

    /// <summary>The sequence does not exist.</summary>
    SequenceNotFound = 16,

    /// <summary>The sequence was deleted. It issues no IDs until it is created again.</summary>
    SequenceDeleted = 17,

    /// <summary>The cluster was restored, and an admin has not resumed the sequence yet.</summary>
    SequenceSuspended = 18,

    /// <summary>
    /// The sequence has reached its largest ID, the maximum length of a number, or its maximum of series.
    /// </summary>
    Exhausted = 19,

    /// <summary>
    /// The date, series or number of the request does not fit the format of the sequence, or the sequence has no
    /// format.
    /// </summary>
    FormatMismatch = 20,

    /// <summary>The period of the document's date is closed.</summary>
    PeriodClosed = 21,

    /// <summary>The number is already void, or the idempotency key belongs to a void number.</summary>
    NumberVoided = 22,

    /// <summary>The number is archived, so the cluster can no longer show or void it.</summary>
    NumberArchived = 23,

    /// <summary>Numbers were voided or archived after the register was read. Read it again.</summary>
    RegisterChanged = 24,

    /// <summary>The lease has ended, or belongs to another user.</summary>
    LeaseNotFound = 25,

    /// <summary>Another lease holds or has reserved the lock.</summary>
    LockHeld = 26,

    /// <summary>The lease neither holds the lock nor waits for it.</summary>
    LockNotHeld = 27,

    /// <summary>The fencing token no longer holds its lock, so nothing was written.</summary>
    StaleFencingToken = 28,

    /// <summary>The node, or the parent of a new node, does not exist.</summary>
    NodeNotFound = 29,

    /// <summary>The node or its ACL does not have the expected version.</summary>
    VersionMismatch = 30,

    /// <summary>The user's permissions or the node's ACL do not allow the request.</summary>
    NodeAccessDenied = 31,

    /// <summary>The topic does not exist, or it no longer has the ID that the request names.</summary>
    TopicNotFound = 32,

    /// <summary>The next offset of the topic is not the expected one, so nothing was published.</summary>
    OffsetMismatch = 33,

    /// <summary>
    /// The messages were trimmed, the topic was recreated or restored, or the offset is beyond its end.
    /// </summary>
    OffsetOutOfRange = 34,

    /// <summary>Another checkpoint already covers the offset, or another upload has replaced this one.</summary>
    CheckpointOutdated = 35,

    /// <summary>The consumer does not exist.</summary>
    ConsumerNotFound = 36,

    /// <summary>The consumer was moved, recreated or restored after the message was fetched.</summary>
    ConsumerMoved = 37,

    /// <summary>The member already belongs to a cluster.</summary>
    AlreadyInitialized = 38,

    /// <summary>The member belongs to another cluster than the one that the client expects.</summary>
    ClusterMismatch = 39,
}
