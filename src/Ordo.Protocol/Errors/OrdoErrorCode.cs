// Applications use this type with the client's exceptions, so it shares their namespace.
namespace Ordo.Client;

/// <summary>Why a request failed. Each value corresponds to one error code of the HTTP and gRPC APIs.</summary>
public enum OrdoErrorCode
{
    /// <summary>
    /// The request is malformed, or a field is outside its limits. A wrong path, method, body size or content type has
    /// the HTTP status 404, 405, 413 or 415.
    /// </summary>
    /// <remarks>Correct it as the message describes.</remarks>
    Invalid = 0,

    /// <summary>The member has no quorum, or is overloaded or stopping.</summary>
    /// <remarks>Retry, preferably on another member.</remarks>
    Unavailable = 1,

    /// <summary>The deadline passed. The request may have taken effect, or may take effect later.</summary>
    /// <remarks>
    /// Retry with the same idempotency key or session request number. Any other retry may take effect twice.
    /// </remarks>
    OutcomeUnknown = 2,

    /// <summary>The cluster's current state does not allow the request.</summary>
    /// <remarks>Follow the instructions in the error message.</remarks>
    Rejected = 3,

    /// <summary>The client has no valid token or certificate.</summary>
    /// <remarks>Check the credentials.</remarks>
    Unauthenticated = 4,

    /// <summary>Too many authentication attempts from the client's address have failed.</summary>
    /// <remarks>Send valid credentials.</remarks>
    TooManyFailures = 5,

    /// <summary>The user lacks the permission, or the host name or origin is not allowed.</summary>
    /// <remarks>Ask an admin to allow it.</remarks>
    Forbidden = 6,

    /// <summary>The quota that the message names is full.</summary>
    /// <remarks>Free space or raise the limit, as the message describes.</remarks>
    QuotaExceeded = 7,

    /// <summary>
    /// The user, client session, idempotency key, period, number or message does not exist.
    /// </summary>
    /// <remarks>Check the request. A key may have expired, and a message may have been trimmed.</remarks>
    NotFound = 8,

    /// <summary>The node exists, the user exists with other settings, or another user has the token.</summary>
    /// <remarks>Update it, or choose another name.</remarks>
    AlreadyExists = 9,

    /// <summary>The node has children, or the register has entries.</summary>
    /// <remarks>Delete the children or trim the register first.</remarks>
    NotEmpty = 10,

    /// <summary>
    /// The sequence or topic exists with other settings, or the lock is in use with another <c>maxHolders</c>.
    /// </summary>
    /// <remarks>Use the existing settings or another name.</remarks>
    ConfigurationMismatch = 11,

    /// <summary>
    /// The client session was closed, has expired, was evicted, or belongs to another user. This attempt was not
    /// executed, but the outcome of earlier attempts is unknown.
    /// </summary>
    /// <remarks>
    /// Open a new session. A request from the old session may take effect twice if you resend it in the new session.
    /// </remarks>
    SessionNotFound = 12,

    /// <summary>
    /// The response is no longer stored. The client has acknowledged it, or its document numbers have been trimmed.
    /// This attempt was not executed, but the outcome of earlier attempts is unknown.
    /// </summary>
    /// <remarks>Do not send this request number again.</remarks>
    ResponseDiscarded = 13,

    /// <summary>
    /// The quota for the responses that client sessions store is exhausted, or an earlier request of the session is
    /// waiting for it.
    /// </summary>
    /// <remarks>
    /// Raise <c>Ordo-Lowest-Pending</c> as responses arrive, so that the cluster can discard them. Then retry the
    /// rejected requests in order.
    /// </remarks>
    ResponseQuotaExceeded = 14,

    /// <summary>
    /// The idempotency key was used for a different request. For a document, the error has the stored number and date,
    /// unless that number is void.
    /// </summary>
    /// <remarks>
    /// For the same operation, repeat the original request, with the stored date. Only another operation needs a new
    /// key.
    /// </remarks>
    KeyReused = 15,

    /// <summary>The sequence does not exist.</summary>
    /// <remarks>Check the name, or create the sequence.</remarks>
    SequenceNotFound = 16,

    /// <summary>The sequence was deleted.</summary>
    /// <remarks>
    /// If the message reports a start, you can create the sequence with that start and its original step. To start
    /// over, which can repeat its numbers, purge it first.
    /// </remarks>
    SequenceDeleted = 17,

    /// <summary>
    /// The cluster was restored from a backup, and cannot know which IDs were issued after the backup. The sequence or
    /// new name is suspended until an admin resumes it. A request to resume also gets this code if its statement is not
    /// sufficient.
    /// </summary>
    /// <remarks>Export the numbers in use, and run <c>ordo seq resume</c>.</remarks>
    SequenceSuspended = 18,

    /// <summary>The sequence has reached its largest ID, the maximum length of a number, or 60,000 series.</summary>
    /// <remarks>Request fewer IDs, use a shorter or existing series, or use a new sequence.</remarks>
    Exhausted = 19,

    /// <summary>
    /// The date, series or number is missing or does not fit the format, or the sequence has no format.
    /// </summary>
    /// <remarks>Compare the request with <c>ordo seq get NAME</c>.</remarks>
    FormatMismatch = 20,

    /// <summary>The document date is in a period that an admin has closed to new numbers.</summary>
    /// <remarks>Use another date, or reopen the period. A trimmed period cannot reopen.</remarks>
    PeriodClosed = 21,

    /// <summary>The number is void, or a number that was issued for the idempotency key is void.</summary>
    /// <remarks>If the document still needs a number, request one with a new key.</remarks>
    NumberVoided = 22,

    /// <summary>An admin has trimmed the period of the number, so the register no longer has its entry.</summary>
    /// <remarks>Look it up in an earlier export or backup.</remarks>
    NumberTrimmed = 23,

    /// <summary>The register was trimmed or deleted while you were reading it.</summary>
    /// <remarks>Read it again from the start.</remarks>
    RegisterChanged = 24,

    /// <summary>The lease is unknown, has expired, was ended, or belongs to another user.</summary>
    /// <remarks>Stop the work that its locks protect. Request a new lease, and acquire the locks again.</remarks>
    LeaseNotFound = 25,

    /// <summary>
    /// Another lease holds or has reserved the lock, or a revoked lease still blocks it. A waiting request also gets
    /// this error if a later request with the same lease replaces or cancels it.
    /// </summary>
    /// <remarks>Wait for the lock, or try again later. Use a separate lease for each waiter.</remarks>
    LockHeld = 26,

    /// <summary>The lease neither holds the lock nor waits for it.</summary>
    /// <remarks>Check the name and the lease. If you retried a release, the lock is already released.</remarks>
    LockNotHeld = 27,

    /// <summary>The fencing token of the write does not hold its lock, so nothing was written.</summary>
    /// <remarks>Stop the work that the lock protects, and acquire the lock again.</remarks>
    StaleFencingToken = 28,

    /// <summary>The node does not exist. For a creation, its parent does not exist.</summary>
    /// <remarks>Check the path, or create the missing node.</remarks>
    NodeNotFound = 29,

    /// <summary>The node or its ACL does not have the expected version, or the user has other permissions.</summary>
    /// <remarks>Read the node or the user again, and then retry.</remarks>
    VersionMismatch = 30,

    /// <summary>
    /// The user has no permission on the path, or an ACL does not allow the request for <c>world:anyone</c>.
    /// </summary>
    /// <remarks>Ask an admin to grant the permission or to change the ACL.</remarks>
    NodeAccessDenied = 31,

    /// <summary>The topic does not exist, or the cursor is from an earlier topic with the same name.</summary>
    /// <remarks>
    /// Check the name, or create the topic. If the cursor is outdated, read the topic again to get a new one.
    /// </remarks>
    TopicNotFound = 32,

    /// <summary>The publish request required a specific offset, but the topic's next offset is different.</summary>
    /// <remarks>Read the new messages, and retry.</remarks>
    OffsetMismatch = 33,

    /// <summary>
    /// The messages were trimmed, the topic was recreated or restored, or the offset is beyond its end.
    /// </summary>
    /// <remarks>
    /// Continue at the <c>nextOffset</c> and <c>topicId</c> of the error. Move a blocked consumer with
    /// <c>ordo consumer update</c>.
    /// </remarks>
    OffsetOutOfRange = 34,

    /// <summary>The topic has no such consumer.</summary>
    /// <remarks>Check the name, or create the consumer.</remarks>
    ConsumerNotFound = 36,

    /// <summary>
    /// The consumer was moved, recreated or restored after the message was fetched. Nothing was changed.
    /// </summary>
    /// <remarks>Fetch its messages again.</remarks>
    ConsumerMoved = 37,

    /// <summary>
    /// A request to initialize a cluster was sent to a member that already belongs to one. Nothing was changed.
    /// </summary>
    /// <remarks>Use the existing cluster. If a member has lost its data, replace that member.</remarks>
    AlreadyInitialized = 38,

    /// <summary>The client reached a different cluster than expected.</summary>
    /// <remarks>
    /// Correct the endpoints. If the cluster was restored from a backup, the cluster has a new cluster ID, so restart
    /// the application.
    /// </remarks>
    ClusterMismatch = 39,

    /// <summary>
    /// The client session has used this request number for another request, for example from a copy of the process. No
    /// attempt of this request was executed.
    /// </summary>
    /// <remarks>Send the request in a new session. Ordo's clients do that automatically.</remarks>
    RequestNumberReused = 40,

    /// <summary>
    /// A voter is low on disk space, so every member rejects messages, and writes of over 1 KiB to the tree.
    /// </summary>
    /// <remarks>
    /// Retry after a moment, because the voter frees what it can. If this lasts, trim topics or enlarge the volume.
    /// </remarks>
    DiskSpaceLow = 41,
}
