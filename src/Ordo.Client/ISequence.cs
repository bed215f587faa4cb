namespace Ordo.Client;

/// <summary>A named counter that issues each ID once, in one order for all callers, and without gaps.</summary>
/// <remarks>
/// If a member fails or there is no leader, the client retries until its timeout, and the call takes effect at most
/// once. Use an idempotency key to retry safely after a timeout or from another process.
/// </remarks>
/// <example>
/// <code>
/// ISequence invoices = client.GetSequence("invoices");
/// long id = await invoices.NextAsync(idempotencyKey: "order-42");
/// IdRange batch = await invoices.NextAsync(count: 100);
/// </code>
/// </example>
public partial interface ISequence
{
    /// <summary>Gets the name of the sequence.</summary>
    string Name { get; }

    /// <summary>Returns a handle for the same sequence whose writes are applied only while a lock is held.</summary>
    /// <remarks>
    /// Once the lock is lost, every write fails with <see cref="OrdoErrorCode.StaleFencingToken"/>. A retry with the
    /// idempotency key of a successful write still gets its result. Reads are not affected.
    /// </remarks>
    /// <param name="fence">The lock and token, from <see cref="IHeldLock.Fence"/>. It replaces an earlier one.</param>
    /// <returns>A new handle. This handle does not change.</returns>
    /// <exception cref="ArgumentException">The lock's name is invalid, or the token is not positive.</exception>
    ISequence WithFence(LockFence fence);

    /// <summary>Issues the next ID.</summary>
    /// <param name="idempotencyKey">
    /// A key of 1 to 200 visible ASCII characters, such as an order number, or null. A retry with the same key returns
    /// the same ID, even from another process. By default, the sequence keeps a key for 7 days.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The ID.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// No ID was issued, for example because the sequence is exhausted.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">
    /// An ID may have been issued. Retry with the same idempotency key.
    /// </exception>
    /// <exception cref="OrdoCanceledException">
    /// The call was canceled after its request was sent. The exception reports the eventual outcome.
    /// </exception>
    /// <exception cref="OperationCanceledException">The call was canceled, and nothing happened.</exception>
    ValueTask<long> NextAsync(string? idempotencyKey = null, CancellationToken cancellationToken = default);

    /// <summary>Issues a range of consecutive IDs.</summary>
    /// <param name="count">The number of IDs, from 1 to 100,000.</param>
    /// <param name="idempotencyKey">
    /// A key of 1 to 200 visible ASCII characters, or null. A retry with the same key returns the same IDs in any
    /// process.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The IDs.</returns>
    /// <inheritdoc cref="NextAsync(string?, CancellationToken)" path="/exception"/>
    ValueTask<IdRange> NextAsync(
        int count,
        string? idempotencyKey = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Issues formatted numbers from a register, which is a sequence with a format.</summary>
    /// <remarks>
    /// The request is rejected if the sequence has no format or the period is closed. A retry is also rejected if a
    /// number that was issued for its idempotency key has been voided.
    /// </remarks>
    /// <param name="date">
    /// The date of the documents in the time zone of your business, from 2001 to 2099. It selects the period.
    /// </param>
    /// <param name="idempotencyKey">
    /// A key of 1 to 200 visible ASCII characters, or null. A retry with the same key returns the same numbers, even if
    /// the retry has a different date.
    /// </param>
    /// <param name="count">The number of documents, from 1 to 1,000.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>
    /// The numbers in <see cref="IdRange.FormattedNumbers"/>, and the date that the documents must carry in
    /// <see cref="IdRange.DocumentDate"/>.
    /// </returns>
    /// <inheritdoc cref="NextAsync(string?, CancellationToken)" path="/exception"/>
    ValueTask<IdRange> NextAsync(
        DateOnly date,
        string? idempotencyKey = null,
        int count = 1,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Voids a number that was never used for a document. The number is never returned again, even to a retry with the
    /// original idempotency key.
    /// </summary>
    /// <remarks>
    /// Do not void a number if its document exists. Instead, cancel that document with a new one, such as a credit note
    /// with its own number.
    /// </remarks>
    /// <param name="number">The formatted number. It is never read as an ID, even if it has only digits.</param>
    /// <param name="reason">The reason for the audit trail: 1 to 500 characters on one line.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The number that was voided.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The number is already void, is archived, or was never issued.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<VoidedNumberInfo> VoidNumberAsync(string number, string reason, CancellationToken cancellationToken = default);

    /// <summary>Works like <see cref="VoidNumberAsync"/>, but selects the number by its ID.</summary>
    /// <param name="id">
    /// The ID, such as 17 for <c>INV-2026-00017</c>. If several periods have issued it, or the format has a series, the
    /// call is rejected with <see cref="OrdoErrorCode.NumberAmbiguous"/>.
    /// </param>
    /// <param name="reason">The reason for the audit trail: 1 to 500 characters on one line.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The number that was voided.</returns>
    /// <inheritdoc cref="VoidNumberAsync" path="/exception"/>
    Task<VoidedNumberInfo> VoidNumberByIdAsync(long id, string reason, CancellationToken cancellationToken = default);

    /// <summary>
    /// Creates the sequence as a register, which issues formatted numbers. The call also succeeds if the register
    /// already exists with the same settings.
    /// </summary>
    /// <param name="format">The format and the other settings of the register.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The register.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The format is invalid, the sequence exists with other settings, or a quota is exhausted.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<SequenceInfo> CreateAsync(NumberFormat format, CancellationToken cancellationToken = default);

    /// <summary>
    /// Creates the sequence. The call also succeeds if the sequence already exists with the same settings.
    /// </summary>
    /// <param name="start">The first ID, at least 0.</param>
    /// <param name="step">The difference between consecutive IDs, from 1 to 1,000,000,000.</param>
    /// <param name="keyRetention">
    /// How long idempotency keys are kept, from 1 second to 30 days. Null means 7 days for a new sequence. If the
    /// sequence already exists, null accepts its current retention.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The sequence.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The sequence exists with other settings, or a quota is exhausted.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<SequenceInfo> CreateAsync(
        long start = 1,
        long step = 1,
        TimeSpan? keyRetention = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Changes how long new idempotency keys are kept. Existing keys keep their retention. The key of a document number
    /// also lasts until that number is archived.
    /// </summary>
    /// <param name="keyRetention">The retention, from 1 second to 30 days.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The changed sequence.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">The sequence does not exist.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<SequenceInfo> SetKeyRetentionAsync(TimeSpan keyRetention, CancellationToken cancellationToken = default);

    /// <summary>Makes the sequence continue after a number, for example the last one of an old system.</summary>
    /// <remarks>It never lowers a counter or resumes a suspended sequence. It needs the admin permission.</remarks>
    /// <param name="after">
    /// A formatted number such as <c>INV-2026-00041</c>, which selects its period and series. The series of the handle
    /// is ignored. For a sequence without a format, pass an ID in decimal.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The next number before and after the call.</returns>
    /// <exception cref="ArgumentException">The number is empty.</exception>
    /// <exception cref="OrdoRejectedException">The sequence does not exist, or the number does not fit it.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<AdvanceResult> AdvanceAsync(string after, CancellationToken cancellationToken = default);

    /// <summary>Reads the sequence's last issued ID and its definition, such as its step.</summary>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The sequence, or null if it does not exist.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<SequenceInfo?> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Looks up the IDs that were issued for an idempotency key.</summary>
    /// <param name="idempotencyKey">1 to 200 visible ASCII characters.</param>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The IDs, or null if the key was never used or has expired.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// A number that was issued for this key has been voided and must not be used.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<IdRange?> GetByIdempotencyKeyAsync(
        string idempotencyKey,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Removes the sequence and its idempotency keys.</summary>
    /// <remarks>
    /// Requests for IDs are rejected with <see cref="OrdoErrorCode.SequenceRemoved"/> until
    /// <see cref="CreateAsync(long, long, TimeSpan?, CancellationToken)"/> creates the sequence again.
    /// </remarks>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>False if the sequence did not exist.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The sequence is a register with numbers that are not archived.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<bool> RemoveAsync(CancellationToken cancellationToken = default);
}

/// <summary>A sequence at the time it was read.</summary>
/// <param name="Name">The name of the sequence.</param>
/// <param name="Start">The first ID.</param>
/// <param name="Step">The difference between consecutive IDs.</param>
/// <param name="LastId">
/// The last issued ID, or <c>Start - Step</c> if there is none. If the numbering restarts in each period, this is the
/// last ID of the newest period.
/// </param>
/// <param name="KeyRetention">How long idempotency keys are kept.</param>
public sealed record SequenceInfo(string Name, long Start, long Step, long LastId, TimeSpan KeyRetention)
{
    /// <summary>
    /// The formats and periods of the sequence, or null if it has no format. It is always null in the results of
    /// <see cref="IOrdoClient.ListSequencesAsync"/>.
    /// </summary>
    public RegisterInfo? Register { get; init; }

    /// <summary>The newest format of the sequence, or null if it has no format.</summary>
    public string? Format { get; init; }

    /// <summary>
    /// The period in which the requested format begins, or null if no other format precedes it. Only
    /// <c>SetFormatAsync</c> sets this property.
    /// </summary>
    public string? FormatFromPeriod { get; init; }

    /// <summary>The formatted form of <see cref="LastId"/>, or null if no formatted number has been issued.</summary>
    public string? LastNumber { get; init; }

    /// <summary>
    /// Whether <c>CreateAsync</c> found that the sequence already existed. Other methods do not set this property.
    /// </summary>
    public bool AlreadyExisted { get; init; }

    /// <summary>
    /// The ID at which a removed sequence of the same name would have continued. For example, it is 43 if that sequence
    /// issued 1 to 42. Starting the new sequence lower can repeat IDs. Only <c>CreateAsync</c> sets this property. It
    /// is null if no sequence was removed.
    /// </summary>
    public long? RemovedSequenceNextId { get; init; }

    /// <summary>Whether the sequence issues no numbers until an admin resumes it after a restore.</summary>
    public bool IsSuspended { get; init; }

    /// <summary>
    /// Whether <see cref="OrdoAdmin.ResumeOmittedSequenceAsync"/> rejects this suspended sequence, for example because
    /// it was already suspended in the backup.
    /// </summary>
    public bool MustBeNamed { get; init; }
}

/// <summary>The result of <see cref="ISequence.AdvanceAsync"/>.</summary>
public sealed class AdvanceResult
{
    /// <summary>The number that would have been next without the call.</summary>
    public required string PreviousNext { get; init; }

    /// <summary>The next number in the same period and series.</summary>
    public required string Next { get; init; }

    /// <summary>Whether the call raised the counter.</summary>
    public bool IsChanged => Next != PreviousNext;
}

/// <summary>The consistency of a read.</summary>
public enum ReadLevel
{
    /// <summary>The read reflects every write that was acknowledged before it began. It requires a quorum.</summary>
    Linearizable = 0,

    /// <summary>The read returns the state of one member immediately, even without a leader.</summary>
    /// <remarks>
    /// The state can be stale, but it is never older than what this client has received from the same member.
    /// </remarks>
    Local = 1,
}
