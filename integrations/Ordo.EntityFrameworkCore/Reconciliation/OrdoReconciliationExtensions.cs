using Ordo.Client;
using Ordo.EntityFrameworkCore;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Compares the numbers in a database with Ordo, and repairs either side after a restore.</summary>
public static class OrdoReconciliationExtensions
{
    /// <summary>Compares the documents of all tenants with Ordo's registers, in both directions.</summary>
    /// <remarks>
    /// The call changes nothing, and can run while documents are saved. It ignores query filters, and reads both
    /// sides in batches. Trimmed numbers are not compared. A skipped number may have a document, but needs none.
    /// The call also loads every draft, to find the final documents that were never submitted.
    /// </remarks>
    /// <param name="context">A context outside a transaction.</param>
    /// <param name="sequences">
    /// The sequences to compare. Null compares all that have a document or a fixed name, and reports others that
    /// may have lost every document as <see cref="DiscrepancyKind.SequenceNotInDatabase"/>.
    /// </param>
    /// <param name="cancellationToken">Cancels the comparison.</param>
    /// <returns>The discrepancies, ordered by sequence and number.</returns>
    /// <exception cref="InvalidOperationException">
    /// The context has no documents or tenants, it is in a transaction, or an imported row is not adopted.
    /// </exception>
    /// <exception cref="OrdoException">A register could not be read.</exception>
    public static async Task<IReadOnlyList<Discrepancy>> ReconcileNumbersAsync(
        this DbContext context,
        IEnumerable<string>? sequences = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        if (context.Database.FindTransaction() is not null)
        {
            throw new InvalidOperationException(
                "A transaction can hide the newest documents, which would seem to be missing. Reconcile outside one."
            );
        }

        var tenants = await TenantList.ReadAsync(context, cancellationToken).ConfigureAwait(false);
        var reconciler = new Reconciler(OrdoOptionsExtension.GetNumberer(context), tenants, cancellationToken);
        return await reconciler.RunAsync(sequences?.ToHashSet(StringComparer.Ordinal)).ConfigureAwait(false);
    }

    /// <summary>Adds a document that the database has lost. Saving it as final gives it its earlier number.</summary>
    /// <param name="context">A context of the document's tenant.</param>
    /// <param name="document">A new entity without a number. It gets its date and series from the register.</param>
    /// <param name="discrepancy">A discrepancy of the kind <see cref="DiscrepancyKind.MissingInDatabase"/>.</param>
    /// <exception cref="ArgumentException">
    /// The discrepancy has another kind or lacks a document's key, or the document belongs to another sequence.
    /// </exception>
    public static void AddWithLostNumber(this DbContext context, object document, Discrepancy discrepancy)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(document);
        ArgumentNullException.ThrowIfNull(discrepancy);
        var hasKey = Guid.TryParse(discrepancy.IdempotencyKey, out var key) && discrepancy.IdempotencyKey == $"{key}";
        if (!hasKey || discrepancy.Kind != DiscrepancyKind.MissingInDatabase)
        {
            throw new ArgumentException(
                $"{discrepancy.Number} is not the number of a lost document. Pass a discrepancy of the kind "
                    + "MissingInDatabase, whose idempotency key this package has created.",
                nameof(discrepancy)
            );
        }

        var rule = OrdoOptionsExtension.GetNumberer(context).Settings.GetRule(document);
        var sequence = rule.GetSequence!(document, context);
        if (sequence != discrepancy.Sequence)
        {
            throw new ArgumentException(
                $"The document belongs to '{sequence}', but {discrepancy.Number} is a number of "
                    + $"'{discrepancy.Sequence}'. Check the document and the context's tenant.",
                nameof(document)
            );
        }

        context.Add(document).CurrentValues[Columns.Key] = key;
    }

    /// <summary>
    /// Adds a document that has a number from another system. Adopt it afterward with <see cref="PlanImportAsync"/>.
    /// </summary>
    /// <remarks>
    /// No callback runs for it. Until it is adopted, it can be deleted, and its sequence numbers no new documents. Only
    /// another instance that has already used the sequence continues. A new document that gets an imported number there
    /// is rejected.
    /// </remarks>
    /// <param name="context">A context of the document's tenant.</param>
    /// <param name="document">A new entity with its number and date.</param>
    public static void AddWithExistingNumber(this DbContext context, object document)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(document);
        context.Add(document).CurrentValues[Columns.State] = NumberState.Numbered;
    }

    /// <summary>
    /// Plans how Ordo continues the numbers of imported rows, while all other sequences keep working.
    /// </summary>
    /// <remarks>
    /// The call changes nothing. The plan covers the rows that are not adopted yet, and needs the admin
    /// permission only on their sequences. First stop whatever else issues those numbers.
    /// </remarks>
    /// <param name="context">A context of any tenant.</param>
    /// <param name="isLegacy">See <see cref="PlanResumeAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the planning.</param>
    /// <inheritdoc cref="PlanResumeAsync" path="/returns|/exception"/>
    public static async Task<NumberingResumePlan> PlanImportAsync(
        this DbContext context,
        Func<UsedNumber, bool>? isLegacy = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var tenants = await TenantList.ReadAsync(context, cancellationToken).ConfigureAwait(false);
        var planner = new NumberingResumePlanner(OrdoOptionsExtension.GetNumberer(context), tenants, isLegacy);
        return await planner.PlanImportAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Plans how Ordo continues the numbers of all tenants, after a restore of the cluster.</summary>
    /// <remarks>
    /// The call changes nothing. First stop whatever else issues these numbers, such as the old cluster. If another
    /// context type shares a sequence, use <see cref="ExportUsedNumbersAsync"/> and resume with the numbers of both.
    /// </remarks>
    /// <param name="context">A context of any tenant.</param>
    /// <param name="options">The options. By default, <c>CreateWith</c> defines the missing sequences.</param>
    /// <param name="isLegacy">
    /// Selects imported numbers that Ordo can never issue, such as those in an earlier format. They are adopted, but
    /// raise no counter. Any other number that does not fit its format is an error.
    /// </param>
    /// <param name="cancellationToken">Cancels the planning.</param>
    /// <returns>The plan. Read it before you apply it, because a counter cannot be lowered again.</returns>
    /// <exception cref="InvalidOperationException">
    /// The context has no tenants, or an imported row has a duplicate number or an ambiguous sequence.
    /// </exception>
    /// <exception cref="OrdoException">Ordo could not check the numbers.</exception>
    public static async Task<NumberingResumePlan> PlanResumeAsync(
        this DbContext context,
        ResumeOptions? options = null,
        Func<UsedNumber, bool>? isLegacy = null,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        var tenants = await TenantList.ReadAsync(context, cancellationToken).ConfigureAwait(false);
        var planner = new NumberingResumePlanner(OrdoOptionsExtension.GetNumberer(context), tenants, isLegacy);
        return await planner.PlanAsync(options ?? new ResumeOptions(), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Writes the numbers of all tenants as the file for <c>ordo seq resume --used</c>.</summary>
    /// <remarks>
    /// The call needs no connection to Ordo, and ignores query filters. It writes CSV with the header
    /// <c>sequence,number,tenant</c>. Several contexts can write to the same file.
    /// </remarks>
    /// <param name="context">The context.</param>
    /// <param name="writer">Receives the rows. It is flushed, but stays open.</param>
    /// <param name="cancellationToken">Cancels the export. Do not use an incomplete file.</param>
    /// <returns>The number of rows, without the header.</returns>
    /// <exception cref="InvalidOperationException">
    /// The context has no documents or tenants, or an imported row is not adopted.
    /// </exception>
    public static async Task<long> ExportUsedNumbersAsync(
        this DbContext context,
        TextWriter writer,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(writer);
        var count = 0L;
        var tenants = await TenantList.ReadAsync(context, cancellationToken).ConfigureAwait(false);
        await writer.WriteAsync("sequence,number,tenant\n".AsMemory(), cancellationToken).ConfigureAwait(false);
        await tenants.ForEachAsync(ExportAsync).ConfigureAwait(false);
        await writer.FlushAsync(cancellationToken).ConfigureAwait(false);
        return count;

        async Task ExportAsync(DocumentStore store)
        {
            await store.ThrowIfImportIsUnadoptedAsync(sequences: null, cancellationToken).ConfigureAwait(false);
            var numbers = store.Context.QueryRecordsAsync(rows =>
                rows.Where(row => row.Sequence != null && row.Number != null)
                    .Select(row => new
                    {
                        row.Sequence,
                        row.Number,
                        row.Tenant,
                    })
            );
            await foreach (var row in numbers.WithCancellation(cancellationToken).ConfigureAwait(false))
            {
                var line = $"{row.Sequence},{Quote(row.Number!)},{Quote(row.Tenant ?? store.Tenant ?? "")}\n";
                await writer.WriteAsync(line.AsMemory(), cancellationToken).ConfigureAwait(false);
                count++;
            }
        }
    }

    private static string Quote(string text) => '"' + text.Replace("\"", "\"\"", StringComparison.Ordinal) + '"';
}
