using Ordo.EntityFrameworkCore;

namespace Microsoft.EntityFrameworkCore;

/// <summary>Compares the numbers in a database with Ordo, and exports them after a restore.</summary>
public static class OrdoReconciliationExtensions
{
    /// <summary>Compares the context's documents with Ordo's registers, in both directions.</summary>
    /// <remarks>
    /// The call changes nothing, and can run while documents are saved. It ignores query filters, and reads both
    /// sides in batches. Trimmed numbers are not compared. A skipped number may have a document, but needs none.
    /// </remarks>
    /// <param name="context">A context outside a transaction.</param>
    /// <param name="sequences">
    /// The sequences to compare, or null for all that have a document. Pass the names after a restore of the database,
    /// which may have lost every document of a sequence.
    /// </param>
    /// <param name="cancellationToken">Cancels the comparison.</param>
    /// <returns>The discrepancies, ordered by sequence and number.</returns>
    /// <exception cref="InvalidOperationException">
    /// The context has no documents or is in a transaction, or a row has a number but no sequence.
    /// </exception>
    /// <exception cref="Ordo.Client.OrdoException">A register could not be read.</exception>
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

        var client = OrdoOptionsExtension.GetNumberer(context).Client;
        await context.ThrowIfNumbersLackSequenceAsync(cancellationToken).ConfigureAwait(false);
        sequences ??= await context
            .QueryRecordsAsync(rows => rows.Where(row => row.Sequence != null).Select(row => row.Sequence!).Distinct())
            .ToListAsync(cancellationToken)
            .ConfigureAwait(false);

        List<Discrepancy> discrepancies = [];
        foreach (var name in new SortedSet<string>(sequences, StringComparer.Ordinal))
        {
            var reconciler = new SequenceReconciler(context, client.GetSequence(name), cancellationToken);
            var found = await reconciler.RunAsync().ConfigureAwait(false);
            discrepancies.AddRange(found.OrderBy(discrepancy => discrepancy.Number, StringComparer.Ordinal));
        }

        return discrepancies;
    }

    /// <summary>Writes all numbers in the database as the file for <c>ordo seq resume --used</c>.</summary>
    /// <remarks>
    /// The call needs no connection to Ordo, and ignores query filters. It writes CSV rows of <c>sequence,number</c>
    /// without a header, so several contexts can write to the same file.
    /// </remarks>
    /// <param name="context">The context.</param>
    /// <param name="writer">Receives the rows. It is flushed, but stays open.</param>
    /// <param name="cancellationToken">Cancels the export. Do not use an incomplete file.</param>
    /// <returns>The number of rows.</returns>
    /// <exception cref="InvalidOperationException">
    /// The context has no documents, or a row has a number but no sequence.
    /// </exception>
    public static async Task<long> ExportUsedNumbersAsync(
        this DbContext context,
        TextWriter writer,
        CancellationToken cancellationToken = default
    )
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(writer);
        await context.ThrowIfNumbersLackSequenceAsync(cancellationToken).ConfigureAwait(false);
        var numbers = context.QueryRecordsAsync(rows =>
            rows.Where(row => row.Sequence != null && row.Number != null)
                .Select(row => new { row.Sequence, row.Number })
        );
        var count = 0L;
        await foreach (var row in numbers.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            var escaped = row.Number!.Replace("\"", "\"\"", StringComparison.Ordinal);
            await writer
                .WriteAsync($"{row.Sequence},\"{escaped}\"\n".AsMemory(), cancellationToken)
                .ConfigureAwait(false);
            count++;
        }

        await writer.FlushAsync(cancellationToken).ConfigureAwait(false);
        return count;
    }
}
