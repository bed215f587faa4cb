using Microsoft.Data.Sqlite;
using Ordo.Client;

namespace Shop;

/// <summary>
/// Orders and their invoices, numbered without gaps, from 1 on in each year. The number is taken inside the transaction
/// that writes the invoice, under a key made of the order's id: when the transaction rolls back, the number stays the
/// order's, and the next attempt gets it again.
/// </summary>
internal sealed class InvoiceService(ShopDatabase database, IOrdoClient ordo, TimeProvider clock)
{
    private readonly ISequence _invoiceSequence = ordo.GetSequence("invoices");
    private readonly ISequence _creditNoteSequence = ordo.GetSequence("credit-notes");
    private bool _sequencesCreated;

    /// <summary>What a document of this moment is dated, where the shop is: its year ends there, and not at midnight in
    /// Greenwich.</summary>
    private DateOnly Today => DateOnly.FromDateTime(clock.GetLocalNow().DateTime);

    /// <summary>
    /// Places an order and issues its invoice. The same order sent again gets the same invoice; after a failure that is
    /// no refusal, sending it again is what to do.
    /// </summary>
    /// <returns>Null when the order was given up.</returns>
    /// <exception cref="OrdoRejectedException">There is no number for it, and there will be none until somebody sees to
    /// it; nothing was written.</exception>
    /// <exception cref="OrdoException">No number was had; nothing was written.</exception>
    /// <exception cref="SqliteException">
    /// The database refused; nothing was written, and the number waits for the next attempt.
    /// </exception>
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
    /// Takes an order back. Its invoice stays, as it is out in the world: a credit note with a number of its own names
    /// it. An order that has none was given up, perhaps after its number was taken: that is void then, for the reason
    /// that is given, and the order gets none any more.
    /// </summary>
    /// <returns>The credit note; null when there was no invoice.</returns>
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

    /// <summary>The whole book, in the order in which it was written.</summary>
    public IReadOnlyList<Document> ListDocuments()
    {
        using var connection = database.OpenConnection();
        return new DocumentRepository(connection, transaction: null).GetAll();
    }

    /// <summary>Nobody knows whether an order that failed has got a number. Asking with its key tells, or takes one,
    /// and then it is void.</summary>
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
            // It was given up before.
        }
    }

    /// <summary>The next number of a kind, and the date that its document must bear. Whoever asks for the same order
    /// gets the same.</summary>
    private async Task<(string Number, DateOnly Date)> IssueNumberAsync(
        ISequence sequence,
        string orderId,
        CancellationToken cancellationToken
    )
    {
        if (!_sequencesCreated)
        {
            await _invoiceSequence.CreateAsync(CreateYearlyFormat("INV"), cancellationToken); // The same again changes nothing.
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

    /// <summary>
    /// Does some work in a transaction. SQLite takes one writer at a time, and lets a thread wait for each of the
    /// others; here they wait without one, because the writer itself needs a thread when its number comes.
    /// </summary>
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
