using Microsoft.Data.Sqlite;
using Ordo.Client;

namespace Shop;

/// <summary>Issues invoices with gap-free numbers that restart at 1 each year.</summary>
/// <remarks>
/// This service requests the number inside the database transaction, with the order ID as the idempotency key. If the
/// transaction rolls back, a retry gets the same number.
/// </remarks>
internal sealed class InvoiceService(ShopDatabase database, IOrdoClient ordo, TimeProvider clock)
{
    private readonly ISequence _invoiceSequence = ordo.GetSequence("invoices");
    private readonly ISequence _creditNoteSequence = ordo.GetSequence("credit-notes");
    private bool _sequencesCreated;

    /// <summary>The date in the shop's time zone, so that the numbering restarts at the local new year.</summary>
    private DateOnly Today => DateOnly.FromDateTime(clock.GetLocalNow().DateTime);

    /// <summary>
    /// Places an order and issues its invoice. Repeating the order returns the same invoice. A failed call writes
    /// nothing to the database.
    /// </summary>
    /// <returns>The invoice, or null if the order was abandoned.</returns>
    /// <exception cref="OrdoRejectedException">Ordo rejected the request. Fix the cause before retrying.</exception>
    /// <exception cref="OrdoException">No number was received. Retry the order.</exception>
    /// <exception cref="SqliteException">The database failed. A retry gets the same number.</exception>
    public Task<Document?> PlaceOrderAsync(Order order, CancellationToken cancellationToken) =>
        RunInTransactionAsync(
            async documents =>
                documents.IsOrderAbandoned(order.Id)
                    ? null
                    : documents.FindByOrderId(order.Id, isCreditNote: false)
                        ?? documents.Add(
                            await IssueNumberAsync(_invoiceSequence, order.Id, cancellationToken),
                            order.Id,
                            order.Customer,
                            order.Cents,
                            creditedInvoice: null
                        ),
            cancellationToken
        );

    /// <summary>
    /// Cancels an order. An existing invoice is kept and reversed with a credit note. If there is no invoice, the
    /// order's number is voided and the order is marked as abandoned.
    /// </summary>
    /// <returns>The credit note, or null if there was no invoice.</returns>
    public Task<Document?> CancelOrderAsync(string orderId, string reason, CancellationToken cancellationToken) =>
        RunInTransactionAsync(
            async documents =>
            {
                if (documents.FindByOrderId(orderId, isCreditNote: false) is { } invoice)
                {
                    return documents.FindByOrderId(orderId, isCreditNote: true)
                        ?? documents.Add(
                            await IssueNumberAsync(_creditNoteSequence, orderId, cancellationToken),
                            orderId,
                            invoice.Customer,
                            -invoice.Cents,
                            creditedInvoice: invoice.Number
                        );
                }

                await IssueAndVoidInvoiceNumberAsync(orderId, reason, cancellationToken);
                documents.MarkOrderAbandoned(orderId);
                return null;
            },
            cancellationToken
        );

    /// <summary>Returns all documents in the order in which they were written.</summary>
    public IReadOnlyList<Document> ListDocuments()
    {
        using var connection = database.OpenConnection();
        return new DocumentRepository(connection, transaction: null).GetAll();
    }

    /// <summary>
    /// Voids an order's invoice number. The shop does not know whether a failed order got a number. This method
    /// therefore first requests a number with the order's idempotency key. Ordo returns the existing number or issues a
    /// new one.
    /// </summary>
    private async Task IssueAndVoidInvoiceNumberAsync(
        string orderId,
        string reason,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var (number, _) = await IssueNumberAsync(_invoiceSequence, orderId, cancellationToken);
            await _invoiceSequence.VoidNumberAsync(number, $"order {orderId}: {reason}", cancellationToken);
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NumberVoided)
        {
            // An earlier attempt already voided the number.
        }
    }

    /// <summary>Issues a document number and its date. Retries for the same order return the same values.</summary>
    private async Task<(string Number, DateOnly Date)> IssueNumberAsync(
        ISequence sequence,
        string orderId,
        CancellationToken cancellationToken
    )
    {
        if (!_sequencesCreated)
        {
            // Creating a sequence again with the same format has no effect.
            await _invoiceSequence.CreateAsync(CreateYearlyFormat("INV"), cancellationToken);
            await _creditNoteSequence.CreateAsync(CreateYearlyFormat("CN"), cancellationToken);
            _sequencesCreated = true;
        }

        var issued = await sequence.NextAsync(
            Today,
            idempotencyKey: "order:" + orderId,
            cancellationToken: cancellationToken
        );
        return (issued.FormattedNumbers[0], issued.DocumentDate!.Value);
    }

    private static NumberFormat CreateYearlyFormat(string prefix) =>
        new($"{prefix}-{{yyyy}}-{{id:00000}}", NumberPeriod.Year) { IsChronological = true };

    /// <summary>Runs work in a transaction, one writer at a time.</summary>
    /// <remarks>
    /// SQLite blocks a thread for each waiting writer. If all threads are blocked, the active writer cannot continue
    /// when Ordo responds. Writers therefore wait asynchronously on a semaphore.
    /// </remarks>
    private async Task<T> RunInTransactionAsync<T>(
        Func<DocumentRepository, Task<T>> work,
        CancellationToken cancellationToken
    )
    {
        await database.WriteLock.WaitAsync(cancellationToken);
        try
        {
            await using var connection = database.OpenConnection();
            await using var transaction = connection.BeginTransaction();
            var result = await work(new DocumentRepository(connection, transaction));
            await transaction.CommitAsync(cancellationToken);
            return result;
        }
        finally
        {
            database.WriteLock.Release();
        }
    }
}
