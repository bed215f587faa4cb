using Ordo.EntityFrameworkCore;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Inspects, awaits and retries the numbering of entities that have <c>HasOrdoNumber</c>.</summary>
public static class OrdoDocumentExtensions
{
    private static readonly TimeSpan FirstPollDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxPollDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>Selects the documents in one state, for example to show the rejected ones.</summary>
    /// <param name="documents">A query for entities that have <c>HasOrdoNumber</c>.</param>
    /// <param name="state">The state.</param>
    /// <typeparam name="TEntity">The entity type.</typeparam>
    /// <returns>The filtered query.</returns>
    public static IQueryable<TEntity> WhereNumberState<TEntity>(this IQueryable<TEntity> documents, NumberState state)
        where TEntity : class => documents.Where(entity => EF.Property<NumberState>(entity, Columns.State) == state);

    /// <summary>Selects the numbered documents of a sequence in the order in which they were stored.</summary>
    /// <remarks>Use it to verify a chain. Each series has its own chain, so filter by the series too.</remarks>
    /// <param name="documents">A query for entities that have <c>HasOrdoNumber</c>.</param>
    /// <param name="sequence">The name of the sequence.</param>
    /// <typeparam name="TEntity">The entity type.</typeparam>
    /// <returns>The query.</returns>
    public static IOrderedQueryable<TEntity> InStoredOrder<TEntity>(this IQueryable<TEntity> documents, string sequence)
        where TEntity : class =>
        documents
            .WhereNumberState(NumberState.Numbered)
            .Where(entity => EF.Property<string?>(entity, Columns.Sequence) == sequence)
            .OrderBy(entity => EF.Property<long>(entity, Columns.Timestamp));

    /// <summary>Returns the state of a document and its last error, without a query.</summary>
    /// <param name="context">The context.</param>
    /// <param name="document">An entity that this context has loaded or saved, and still tracks.</param>
    /// <returns>The status.</returns>
    /// <exception cref="ArgumentException">The entity is not such a document.</exception>
    public static NumberStatus GetNumberStatus(this DbContext context, object document)
    {
        var record = GetLoadedEntry(context, document).Original;
        return new NumberStatus
        {
            State = record.Number is null ? record.State : NumberState.Numbered,
            Sequence = record.IsDraft ? null : record.Sequence,
            IdempotencyKey = record.Key?.ToString(),
            ErrorMessage = record.Error,
        };
    }

    /// <summary>Makes the next save submit a rejected document again, for example in a reopened year.</summary>
    /// <remarks>
    /// The save chooses the sequence again, so this also applies a corrected <c>UseSequence</c>. Saving a corrected
    /// date, series or sequence needs no such call. If the document's number was out of order, this call accepts
    /// that number into the chain. The call also submits a document that became final without <c>SaveChanges</c>. It
    /// has no effect on other documents.
    /// </remarks>
    /// <param name="context">The context.</param>
    /// <param name="document">An entity that this context has loaded or saved, and still tracks.</param>
    /// <exception cref="ArgumentException">The entity is not such a document.</exception>
    public static void RetryNumbering(this DbContext context, object document)
    {
        var entry = GetLoadedEntry(context, document);
        if (entry.Original is { State: NumberState.Rejected } or { IsDraft: true })
        {
            entry.Write(entry.Current with { State = NumberState.Pending });
        }
    }

    /// <summary>Makes the next save submit a rejected document with a new idempotency key.</summary>
    /// <remarks>Use it only if the document's number is void or belongs to another row, or a gap remains.</remarks>
    /// <param name="context">The context.</param>
    /// <param name="document">An entity that this context has loaded or saved, and still tracks.</param>
    /// <exception cref="ArgumentException">The entity is not such a document.</exception>
    /// <exception cref="InvalidOperationException">The document is not rejected.</exception>
    public static void RequestNewNumber(this DbContext context, object document)
    {
        var entry = GetLoadedEntry(context, document);
        if (entry.Original.State != NumberState.Rejected)
        {
            throw new InvalidOperationException("Only a rejected document can request a new number.");
        }

        entry.Write(entry.Current with { State = NumberState.Pending, Key = Guid.NewGuid() });
    }

    /// <summary>Rejects up to 200 pending documents of a wrong sequence, so that they can be corrected.</summary>
    /// <param name="context">A context of the documents' tenant. The call commits through a context of its own.</param>
    /// <param name="sequence">A sequence that cannot start a batch, for example because its name is misspelled.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>How many documents were rejected. Repeat the call until it returns 0.</returns>
    /// <exception cref="InvalidOperationException">Numbers have been requested, and may have been issued.</exception>
    /// <exception cref="DbUpdateException">The sequence or a document has changed during the call.</exception>
    public static async Task<int> RejectPendingAsync(
        this DbContext context,
        string sequence,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var numberer = OrdoOptionsExtension.GetNumberer(context);
        var store = numberer.OpenStore(numberer.Settings.GetTenantOfTables(context));
        await using var disposal = store.ConfigureAwait(false);
        var batch = await store.LoadBatchAsync(sequence, cancellationToken).ConfigureAwait(false);
        if (batch.Keys is not null)
        {
            throw new InvalidOperationException(
                $"Documents of '{sequence}' may have been issued their numbers. Fix the cause that keeps them pending."
            );
        }

        // Changing the batch makes a round conflict that has just read the same documents.
        var now = batch.AdvanceTimestamp(numberer.Timestamps.Now);
        var (documents, _) = await store.LoadPendingAsync(sequence, cancellationToken).ConfigureAwait(false);
        documents.ForEach(document => document.Write(document.Original.Reject("An operator has rejected it.", now)));
        await store.WriteAsync(cancellationToken).ConfigureAwait(false);
        return documents.Count;
    }

    /// <summary>Waits until a committed document has its number.</summary>
    /// <remarks>
    /// While the entity has no number, this method reads its row up to five times per second, and updates the entity.
    /// </remarks>
    /// <param name="context">A context outside a transaction. It need not track the entity.</param>
    /// <param name="document">An entity without unsaved changes.</param>
    /// <param name="cancellationToken">Ends the wait, which has no other limit. Numbering continues.</param>
    /// <returns>The number.</returns>
    /// <exception cref="ArgumentException">The entity is not a document.</exception>
    /// <exception cref="InvalidOperationException">The document is a draft, or is not saved and committed.</exception>
    /// <exception cref="DocumentRejectedException">Ordo has rejected the document.</exception>
    /// <exception cref="OperationCanceledException">The wait was canceled.</exception>
    public static async Task<string> WaitForNumberAsync(
        this DbContext context,
        object document,
        CancellationToken cancellationToken = default
    )
    {
        var entry = GetEntry(context, document);
        var delay = FirstPollDelay;
        while (entry.Current.Number is null)
        {
            if (entry.Entry.State == EntityState.Added || context.Database.FindTransaction() is not null)
            {
                throw new InvalidOperationException(
                    "A document gets its number after the commit. Save it and end the transaction before you wait."
                );
            }

            if (
                entry.Entry.State != EntityState.Detached
                && ChangedDocuments.Find(context).Exists(changed => changed.Entry.Entity == document)
            )
            {
                throw new InvalidOperationException(
                    "The document has unsaved changes. Save it before you wait for its number, or edit it afterward."
                );
            }

            var record = await RefreshAsync(entry, cancellationToken).ConfigureAwait(false);
            if (record is null or { IsDraft: true })
            {
                throw new InvalidOperationException(
                    "The document is a draft or is not in the database. Save it as final before you wait."
                );
            }

            if (record.State == NumberState.Rejected)
            {
                throw new DocumentRejectedException(record.Error!);
            }

            if (record.Number is null)
            {
                await Task.Delay(delay, cancellationToken).ConfigureAwait(false);
                delay = 2 * delay < MaxPollDelay ? 2 * delay : MaxPollDelay;
            }
        }

        return entry.Current.Number;
    }

    /// <summary>
    /// Copies a final document's row to its entity. Returns its record, or null if the row is missing.
    /// </summary>
    /// <remarks>
    /// The row is loaded into another context, because <c>ReloadAsync</c> of EF Core 10 erases complex collections, and
    /// fails on an optional complex property.
    /// </remarks>
    private static async Task<NumberingRecord?> RefreshAsync(
        DocumentEntry document,
        CancellationToken cancellationToken
    )
    {
        var context = document.Entry.Context;
        var numberer = OrdoOptionsExtension.GetNumberer(context);
        var store = numberer.OpenStore(numberer.Settings.GetTenantOfTables(context));
        await using var disposal = store.ConfigureAwait(false);
        var query = document.Type.QueryRowOf(store.Context, document.Entry).AsTracking();
        if (await query.SingleOrDefaultAsync(cancellationToken).ConfigureAwait(false) is not { } entity)
        {
            return null;
        }

        var stored = DocumentEntry.TryCreate(store.Context.Entry(entity))!;
        if (!stored.Original.IsDraft)
        {
            RowChange.FromStored(stored).ApplyTo(document);
        }

        return stored.Original;
    }

    private static DocumentEntry GetEntry(DbContext context, object document)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(document);
        return DocumentEntry.TryCreate(context.Entry(document))
            ?? throw new ArgumentException(
                $"{document.GetType().Name} has no number. Configure it with HasOrdoNumber().",
                nameof(document)
            );
    }

    private static DocumentEntry GetLoadedEntry(DbContext context, object document)
    {
        var entry = GetEntry(context, document);
        if (entry.Entry.State == EntityState.Detached || entry.IsAttached)
        {
            throw new ArgumentException(
                "The context does not know the state of this document. Load it with a tracking query.",
                nameof(document)
            );
        }

        return entry;
    }
}
