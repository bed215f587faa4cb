using Microsoft.EntityFrameworkCore;

namespace Shop;

/// <summary>The shop's HTTP handlers. Every request is safe to repeat.</summary>
internal static class ShopEndpoints
{
    public static IResult GetPage() =>
        Results.Stream(typeof(Order).Assembly.GetManifestResourceStream("page.html")!, "text/html; charset=utf-8");

    public static Task<Invoice> PlaceOrderAsync(Order order, ShopContext shop) =>
        shop.IssueAsync(
            new Invoice
            {
                OrderId = order.Id,
                Customer = order.Customer,
                Cents = order.Cents,
            }
        );

    /// <summary>Reverses an order's invoice with a credit note. The invoice itself is kept.</summary>
    public static async Task<IResult> CancelOrderAsync(string id, ShopContext shop)
    {
        if (await shop.Invoices.FindAsync(id) is not { } invoice)
        {
            return Results.Problem("This order has no invoice.", statusCode: StatusCodes.Status404NotFound);
        }

        var note = new CreditNote
        {
            OrderId = id,
            Customer = invoice.Customer,
            Cents = -invoice.Cents,
            CreditedInvoice = invoice.Number,
        };
        return Results.Ok(await shop.IssueAsync(note));
    }

    public static async Task<object[]> ListDocumentsAsync(ShopContext shop) =>
        [
            .. await shop.Invoices.OrderBy(invoice => invoice.Number).ToListAsync(),
            .. await shop.CreditNotes.OrderBy(note => note.Number).ToListAsync(),
        ];
}
