using Microsoft.Data.Sqlite;
using Ordo.Client;

namespace Shop;

/// <summary>
/// Orders and their invoices, numbered without gaps, from 1 on in each year. The number is taken inside the transaction
/// that writes the invoice, under a key made of the order's id: when the transaction rolls back, the number stays the
/// order's, and the next attempt gets it again.
/// </summary>
internal sealed class InvoiceBook(ShopDatabase database, IOrdoClient ordo, TimeProvider clock)
{
    private readonly ISequence _invoices = ordo.Sequence("invoices");
    private readonly ISequence _creditNotes = ordo.Sequence("credit-notes");
    private bool _isReady;

    /// <summary>What a document of this moment is dated, where the shop is: its year ends there, and not at midnight in
    /// Greenwich.</summary>
    private DateOnly Today => DateOnly.FromDateTime(clock.GetLocalNow().DateTime);

    /// <summary>
    /// Places an order and issues its invoice. The same order sent again gets the same invoice; after a failure that is
    /// no refusal, sending it again is what to do.
    /// </summary>
    /// <returns>Null when the order was given up.</returns>
    /// <exception cref="OrdoRefusedException">There is no number for it, and there will be none until somebody sees to
    /// it; nothing was written.</exception>
    /// <exception cref="OrdoException">No number was had; nothing was written.</exception>
    /// <exception cref="SqliteException">
    /// The database refused; nothing was written, and the number waits for the next attempt.
    /// </exception>
    public Task<Document?> PlaceAsync(Order order, CancellationToken cancellation) =>
        WriteAsync(
            async book =>
                book.IsGivenUp(order.Id)
                    ? null
                    : book.Find(order.Id, isCredit: false)
                        ?? book.Add(
                            await NumberAsync(_invoices, order.Id, cancellation),
                            order.Id,
                            order.Customer,
                            order.Cents,
                            takesBack: null
                        ),
            cancellation
        );

    /// <summary>
    /// Takes an order back. Its invoice stays, as it is out in the world: a credit note with a number of its own names
    /// it. An order that has none was given up, perhaps after its number was taken: that is void then, for the reason
    /// that is given, and the order gets none any more.
    /// </summary>
    /// <returns>The credit note; null when there was no invoice.</returns>
    public Task<Document?> CancelAsync(string orderId, string reason, CancellationToken cancellation) =>
        WriteAsync(
            async book =>
            {
                if (book.Find(orderId, isCredit: false) is { } invoice)
                {
                    return book.Find(orderId, isCredit: true)
                        ?? book.Add(
                            await NumberAsync(_creditNotes, orderId, cancellation),
                            orderId,
                            invoice.Customer,
                            -invoice.Cents,
                            takesBack: invoice.Number
                        );
                }

                await VoidAsync(orderId, reason, cancellation);
                book.GiveUp(orderId);
                return null;
            },
            cancellation
        );

    /// <summary>The whole book, in the order in which it was written.</summary>
    public IReadOnlyList<Document> List()
    {
        using var connection = database.Open();
        return new BookPage(connection, transaction: null).All();
    }

    /// <summary>Nobody knows whether an order that failed has got a number. Asking with its key tells, or takes one,
    /// and then it is void.</summary>
    private async Task VoidAsync(string orderId, string reason, CancellationToken cancellation)
    {
        try
        {
            var (number, _) = await NumberAsync(_invoices, orderId, cancellation);
            await _invoices.VoidAsync(number, $"order {orderId}: {reason}", cancellation);
        }
        catch (OrdoRefusedException refused) when (refused.Refusal == OrdoRefusal.Void)
        {
            // It was given up before.
        }
    }

    /// <summary>The next number of a kind, and the date that its document must bear. Whoever asks for the same order
    /// gets the same.</summary>
    private async Task<(string Number, DateOnly Date)> NumberAsync(
        ISequence numbers,
        string orderId,
        CancellationToken cancellation
    )
    {
        if (!_isReady)
        {
            await _invoices.CreateAsync(Yearly("INV"), cancellation); // The same again changes nothing.
            await _creditNotes.CreateAsync(Yearly("CN"), cancellation);
            _isReady = true;
        }

        var given = await numbers.NextAsync(Today, key: "order:" + orderId, cancellationToken: cancellation);
        return (given.Texts[0], given.Date!.Value);
    }

    private static NumberFormat Yearly(string kind) =>
        new($"{kind}-{{yyyy}}-{{id:00000}}", NumberPeriod.Year) { Chronological = true };

    /// <summary>
    /// Does some work in a transaction. SQLite takes one writer at a time, and lets a thread wait for each of the
    /// others; here they wait without one, because the writer itself needs a thread when its number comes.
    /// </summary>
    private async Task<T> WriteAsync<T>(Func<BookPage, Task<T>> work, CancellationToken cancellation)
    {
        await database.Writer.WaitAsync(cancellation);
        try
        {
            await using var connection = database.Open();
            await using var transaction = connection.BeginTransaction();
            var written = await work(new BookPage(connection, transaction));
            await transaction.CommitAsync(cancellation);
            return written;
        }
        finally
        {
            database.Writer.Release();
        }
    }
}
