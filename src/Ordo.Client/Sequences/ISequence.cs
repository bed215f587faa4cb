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
/// IdRange batch = await invoices.NextRangeAsync(count: 100);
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
    /// <exception cref="OrdoCanceledException{TResult}">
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
    /// <inheritdoc cref="NextAsync" path="/exception"/>
    ValueTask<IdRange> NextRangeAsync(
        int count,
        string? idempotencyKey = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Issues the next document number of a sequence that has a format.</summary>
    /// <remarks>
    /// The request is rejected if the sequence has no format or the period is closed. A retry is also rejected if a
    /// number that was issued for its idempotency key has been voided.
    /// </remarks>
    /// <param name="date">
    /// The document date in the time zone of your business, from 2001 to 2099. It selects the period.
    /// </param>
    /// <param name="idempotencyKey">
    /// A key of 1 to 200 visible ASCII characters, or null. A retry with the same key and date returns the same
    /// result. Another date is rejected, and <see cref="OrdoRejectedException.Date"/> then has the stored one.
    /// </param>
    /// <param name="reference">
    /// A text for the register, such as the ID of an order, or null. It has 1 to 100 characters on one line. A retry
    /// with the same key must not have another reference.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The number, and the date that the document must show.</returns>
    /// <inheritdoc cref="NextAsync" path="/exception"/>
    ValueTask<DocumentNumber> NextNumberAsync(
        DateOnly date,
        string? idempotencyKey = null,
        string? reference = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Works like <see cref="NextNumberAsync"/>, but issues several consecutive numbers.</summary>
    /// <param name="date">
    /// The document date in the time zone of your business, from 2001 to 2099. It selects the period.
    /// </param>
    /// <param name="count">The number of documents, from 1 to 1,000.</param>
    /// <param name="idempotencyKey">
    /// A key of 1 to 200 visible ASCII characters, or null. A retry with the same key and date returns the same
    /// result. Another date is rejected, and <see cref="OrdoRejectedException.Date"/> then has the stored one.
    /// </param>
    /// <param name="reference">
    /// A text for the register, such as the ID of an order, or null. It has 1 to 100 characters on one line. A retry
    /// with the same key must not have another reference.
    /// </param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The numbers in order.</returns>
    /// <inheritdoc cref="NextAsync" path="/exception"/>
    ValueTask<IReadOnlyList<DocumentNumber>> NextNumbersAsync(
        DateOnly date,
        int count,
        string? idempotencyKey = null,
        string? reference = null,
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
    /// The number is already void, was trimmed, or was never issued.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<VoidedNumberInfo> VoidNumberAsync(string number, string reason, CancellationToken cancellationToken = default);

    /// <summary>
    /// Works like <see cref="VoidNumberAsync(string, string, CancellationToken)"/>, but selects the number by its ID.
    /// </summary>
    /// <param name="id">
    /// The ID, such as 17 for <c>INV-2026-00017</c>. If several periods have issued it, or the format has a series, the
    /// call is rejected with <see cref="OrdoErrorCode.FormatMismatch"/>.
    /// </param>
    /// <param name="reason">The reason for the audit trail: 1 to 500 characters on one line.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The number that was voided.</returns>
    /// <inheritdoc cref="VoidNumberAsync(string, string, CancellationToken)" path="/exception"/>
    Task<VoidedNumberInfo> VoidNumberAsync(long id, string reason, CancellationToken cancellationToken = default);

    /// <summary>Creates the sequence. The call also succeeds if it exists with the same settings.</summary>
    /// <param name="options">The settings, or null for the plain IDs 1, 2, 3 and so on.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The sequence.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The format is invalid, the sequence exists with other settings, it could repeat the numbers of a deleted
    /// sequence, or a quota is exhausted.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<SequenceInfo> CreateAsync(SequenceOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Changes the key retention or the format.</summary>
    /// <param name="update">What to change.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The changed sequence.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The sequence does not exist, or the format cannot be used. For example, the format could repeat a number, or the
    /// numbering never restarts.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<SequenceInfo> UpdateAsync(SequenceUpdate update, CancellationToken cancellationToken = default);

    /// <summary>Makes the sequence continue after a number, for example the last one of an old system.</summary>
    /// <remarks>It never lowers a counter or resumes a suspended sequence. It needs the admin permission.</remarks>
    /// <param name="afterNumber">
    /// A document number such as <c>INV-2026-00041</c>, which selects its period and series. The series of the handle
    /// is ignored. The sequence must have a format.
    /// </param>
    /// <param name="reason">The reason for the audit log: 1 to 500 characters on one line, or null.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The next number before and after the call.</returns>
    /// <exception cref="ArgumentException">The number is empty.</exception>
    /// <exception cref="OrdoRejectedException">The sequence does not exist, or the number does not fit it.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<AdvanceResult> AdvanceAsync(
        string afterNumber,
        string? reason = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Makes a sequence without a format continue after an ID.</summary>
    /// <remarks>It never lowers a counter or resumes a suspended sequence. It needs the admin permission.</remarks>
    /// <param name="afterId">The highest ID in use.</param>
    /// <param name="reason">The reason for the audit log: 1 to 500 characters on one line, or null.</param>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>The next ID before and after the call.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The sequence does not exist or has a format, or the ID is out of range.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect. A retry is safe.</exception>
    Task<AdvanceResult> AdvanceAsync(
        long afterId,
        string? reason = null,
        CancellationToken cancellationToken = default
    );

    /// <summary>Reads the sequence's last issued ID and its definition, such as its step.</summary>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The sequence, or null if it does not exist.</returns>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<SequenceInfo?> GetAsync(
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Looks up what was issued for an idempotency key.</summary>
    /// <remarks>Check <see cref="IdempotencyKeyInfo.Voided"/> before you use a document number.</remarks>
    /// <param name="idempotencyKey">1 to 200 visible ASCII characters.</param>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <returns>The result, or null if the sequence does not exist, or the key is unknown or has expired.</returns>
    /// <exception cref="ArgumentException">An argument is outside its limits.</exception>
    /// <exception cref="OrdoUnavailableException">No member completed the read before the timeout.</exception>
    Task<IdempotencyKeyInfo?> GetIdempotencyKeyAsync(
        string idempotencyKey,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Expires all idempotency keys of the sequence now, to free disk space.</summary>
    /// <remarks>A retry with one of these keys then receives new IDs.</remarks>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>A task that completes when the keys have expired.</returns>
    /// <exception cref="OrdoRejectedException">The sequence does not exist, or has a format.</exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task ExpireKeysAsync(CancellationToken cancellationToken = default);

    /// <summary>Deletes the sequence and its idempotency keys.</summary>
    /// <remarks>
    /// The cluster remembers the name, and rejects requests for IDs with <see cref="OrdoErrorCode.SequenceDeleted"/>.
    /// <see cref="CreateAsync"/> can continue a sequence of plain IDs, but only with a start that repeats no ID.
    /// </remarks>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>False if the sequence did not exist.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The sequence is a register with entries. A purge deletes those too, but only if their periods are closed.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">The timeout expired, and nothing happened.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The request may have taken effect.</exception>
    Task<bool> DeleteAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Deletes the sequence if it still exists, and makes the cluster forget its name. The sequence can then start over
    /// and repeat its numbers.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait. The request may still take effect.</param>
    /// <returns>False if the cluster did not know the name.</returns>
    /// <inheritdoc cref="DeleteAsync" path="/exception"/>
    Task<bool> PurgeAsync(CancellationToken cancellationToken = default);
}
