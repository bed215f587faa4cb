using Microsoft.EntityFrameworkCore;

namespace Shop;

/// <summary>The shop's HTTP handlers. Every request is safe to repeat.</summary>
internal static class ShopEndpoints
{
    public static IResult GetPage() =>
        Results.Stream(typeof(Order).Assembly.GetManifestResourceStream("page.html")!, "text/html; charset=utf-8");

    /// <summary>Makes the query filters show the documents of the tenant in the URL.</summary>
    public static ValueTask<object?> SetTenantAsync(EndpointFilterInvocationContext call, EndpointFilterDelegate next)
    {
        var http = call.HttpContext;
        http.RequestServices.GetRequiredService<CurrentTenant>().Name = (string?)http.GetRouteValue("tenant");
        return next(call);
    }

    public static Task<Invoice> PlaceOrderAsync(string tenant, Order order, ShopContext shop) =>
        shop.AddOnceAsync(
            new Invoice
            {
                Tenant = tenant,
                OrderId = order.Id,
                Customer = order.Customer,
                Cents = order.Cents,
                Date = order.Draft ? null : shop.Today,
            }
        );

    /// <summary>Makes a draft final, which gives it the next number.</summary>
    public static async Task<IResult> ConfirmOrderAsync(string tenant, string id, ShopContext shop)
    {
        if (await shop.Invoices.FindAsync(tenant, id) is not { } invoice)
        {
            return Results.Problem("This order does not exist.", statusCode: StatusCodes.Status404NotFound);
        }

        try
        {
            invoice.Date ??= shop.Today;
            await shop.SaveChangesAsync();
        }
        catch (DbUpdateConcurrencyException)
        {
            await shop.Entry(invoice).ReloadAsync(); // Another request has confirmed it.
        }

        return Results.Ok(invoice);
    }

    /// <summary>Reverses an order's invoice with a credit note. The invoice itself is kept.</summary>
    public static async Task<IResult> CancelOrderAsync(string tenant, string id, ShopContext shop)
    {
        if (await shop.Invoices.FindAsync(tenant, id) is not { Number: not null } invoice)
        {
            return Results.Problem("This order has no numbered invoice.", statusCode: StatusCodes.Status404NotFound);
        }

        var note = new CreditNote
        {
            Tenant = tenant,
            OrderId = id,
            Customer = invoice.Customer,
            Cents = -invoice.Cents,
            Date = shop.Today,
            CreditedInvoice = invoice.Number,
        };
        return Results.Ok(await shop.AddOnceAsync(note));
    }

    /// <summary>Recomputes the hashes of a tenant's invoices, and reports the first one that differs.</summary>
    public static async Task<IResult> VerifyChainAsync(string tenant, ShopContext shop)
    {
        var invoices = shop.Invoices.AsNoTracking().InStoredOrder(Invoice.GetSequence(tenant));
        Invoice? previous = null;
        await foreach (var invoice in invoices.AsAsyncEnumerable())
        {
            if (invoice.Hash != invoice.ComputeHash(previous))
            {
                return Results.Ok(new { Intact = false, BrokenAt = invoice.Number });
            }

            previous = invoice;
        }

        return Results.Ok(new { Intact = true, Last = previous?.Number });
    }

    public static async Task<object[]> ListDocumentsAsync(ShopContext shop)
    {
        return [.. await ListAsync(shop.Invoices), .. await ListAsync(shop.CreditNotes)];

        static Task<List<Document>> ListAsync(IQueryable<Document> documents) =>
            documents.OrderBy(document => document.Number).ToListAsync();
    }
}
