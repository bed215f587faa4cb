namespace Ordo.Client;

// These methods read and maintain the register, which lists the numbers that a formatted sequence has issued.
public partial interface ISequence
{
    /// <summary>Returns a handle for one series, such as a branch or a customer. It sends no request.</summary>
    /// <remarks>
    /// The format must contain <c>{series}</c>. Each series has its own counter, which begins with its first number.
    /// The handle issues, previews and reads the numbers of its series. Everything else applies to the whole sequence,
    /// including idempotency keys, voiding, closing and trimming. Requesting IDs without a date from the handle throws
    /// <see cref="InvalidOperationException"/>.
    /// </remarks>
    /// <param name="series">
    /// 1 to 40 ASCII letters, digits, '.', '_' or '-'. A sequence can have 60,000 series. No two of them may differ
    /// only by case.
    /// </param>
    /// <returns>A new handle. It keeps this handle's fence.</returns>
    /// <exception cref="ArgumentException">The series is invalid.</exception>
    ISequence WithSeries(string series);

    /// <summary>Returns the next formatted number without consuming it.</summary>
    /// <remarks>The number is not reserved. Another caller may receive it, so never put it on a document.</remarks>
    /// <param name="date">The date of the document, from 2001 to 2099.</param>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The number that a request with this date and this handle's series would receive now.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The date is out of range.</exception>
    /// <exception cref="OrdoRejectedException">
    /// The register does not exist or could not issue the number, for example because the period is closed. Quotas are
    /// not checked.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">No member answered in time.</exception>
    Task<DocumentNumber> PreviewNumberAsync(
        DateOnly date,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Lists the entries of the register, as they all were at the same moment.</summary>
    /// <remarks>The entries arrive in pages. The client's timeout applies to each page separately.</remarks>
    /// <param name="filter">The entries to read, or null for all.</param>
    /// <param name="readLevel">The consistency of the read.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <returns>The entries, ordered by period, series and ID.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The register, period or number does not exist, or entries were trimmed during the read.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">
    /// No member responded in time, or the read was interrupted. Start again, because it cannot be resumed.
    /// </exception>
    IAsyncEnumerable<RegisterEntry> ListEntriesAsync(
        RegisterFilter? filter = null,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>
    /// Lists the same entries as <see cref="ListEntriesAsync"/> in pages. A page also says where to continue after a
    /// limit.
    /// </summary>
    /// <returns>At least one page.</returns>
    /// <inheritdoc cref="ListEntriesAsync"/>
    IAsyncEnumerable<RegisterEntryPage> ListEntryPagesAsync(
        RegisterFilter? filter = null,
        ReadLevel readLevel = ReadLevel.Linearizable,
        CancellationToken cancellationToken = default
    );

    /// <summary>Closes a period, so that it issues no more numbers in any series.</summary>
    /// <param name="period">The name of the period, such as <c>2026</c>, <c>2026-Q4</c> or <c>2026-W53</c>.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>A task that completes when the change is in effect.</returns>
    /// <exception cref="OrdoRejectedException">The register or the period does not exist.</exception>
    /// <exception cref="OrdoUnavailableException">Nothing was changed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The change may have taken effect. A retry is safe.</exception>
    Task ClosePeriodAsync(string period, CancellationToken cancellationToken = default);

    /// <summary>Closes a period and all earlier ones, including those without numbers.</summary>
    /// <param name="throughPeriod">The last period to close, such as <c>2026</c> or <c>2026-12-31</c>.</param>
    /// <param name="cancellationToken">Ends the wait. The change may still take effect.</param>
    /// <returns>A task that completes when the change is in effect.</returns>
    /// <exception cref="OrdoRejectedException">
    /// The register or the period does not exist, or the period has not begun and is later than all numbers.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">Nothing was changed. The call needs feature level 2.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The change may have taken effect. A retry is safe.</exception>
    Task ClosePeriodsAsync(string throughPeriod, CancellationToken cancellationToken = default);

    /// <summary>Lets a closed period issue numbers again, unless it was trimmed.</summary>
    /// <inheritdoc cref="ClosePeriodAsync"/>
    Task ReopenPeriodAsync(string period, CancellationToken cancellationToken = default);

    /// <summary>Permanently deletes the entries, voids and idempotency keys of a period and all earlier ones.</summary>
    /// <remarks>These periods also lose their counters, and can never issue a number again.</remarks>
    /// <param name="throughPeriod">The last period to delete, such as <c>2026</c>.</param>
    /// <param name="cancellationToken">Ends the wait. The entries may still be deleted.</param>
    /// <returns>The number of periods whose entries or counters were deleted.</returns>
    /// <exception cref="OrdoRejectedException">
    /// Nothing was deleted. For example, a period with entries is open, or has keys within their retention.
    /// </exception>
    /// <exception cref="OrdoUnavailableException">Nothing was deleted.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The entries may have been deleted. A retry is safe.</exception>
    Task<int> TrimAsync(string throughPeriod, CancellationToken cancellationToken = default);
}
