using Microsoft.Data.Sqlite;
using Ordo.Client;

namespace Shop;

/// <summary>What the shop answers. After 503 nothing was written, and the same request may be sent again; after 409
/// that would change nothing.</summary>
internal static class ShopEndpoints
{
    public static Task<IResult> PlaceOrderAsync(
        Order order,
        InvoiceService invoices,
        CancellationToken cancellationToken
    ) =>
        order.Validate() is { } error
            ? Task.FromResult(Results.Problem(error, statusCode: StatusCodes.Status400BadRequest))
            : HandleErrorsAsync(async () =>
                await invoices.PlaceOrderAsync(order, cancellationToken) is { } invoice
                    ? Results.Ok(invoice)
                    : OrderAbandonedResult
            );

    /// <summary>The credit note; or nothing (204) when there was no invoice to take back.</summary>
    public static Task<IResult> CancelOrderAsync(
        string id,
        string? reason,
        InvoiceService invoices,
        CancellationToken cancellationToken
    ) =>
        (Order.ValidateId(id) ?? Order.ValidateCancellationReason(reason)) is { } error
            ? Task.FromResult(Results.Problem(error, statusCode: StatusCodes.Status400BadRequest))
            : HandleErrorsAsync(async () =>
                await invoices.CancelOrderAsync(id, reason ?? "given up", cancellationToken) is { } creditNote
                    ? Results.Ok(creditNote)
                    : Results.NoContent()
            );

    private static IResult OrderAbandonedResult =>
        Results.Problem("This order was given up. Order under another id.", statusCode: StatusCodes.Status409Conflict);

    /// <summary>
    /// A failure of any kind leaves nothing in the database. A refusal is for a person to look at: asking again is of
    /// no use until something else changes. After every other failure it is what to do, and the key makes the next
    /// attempt get the number of this one, if it got one.
    /// </summary>
    private static async Task<IResult> HandleErrorsAsync(Func<Task<IResult>> handler)
    {
        try
        {
            return await handler();
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NumberVoided)
        {
            return OrderAbandonedResult; // The shop fell before it could write that down.
        }
        catch (OrdoRejectedException rejection)
        {
            return Results.Problem(
                $"No invoice number: {rejection.Message}",
                statusCode: StatusCodes.Status409Conflict
            );
        }
        catch (Exception failure) when (failure is OrdoException or SqliteException)
        {
            return Results.Problem(
                $"{failure.Message} Send the same request again.",
                statusCode: StatusCodes.Status503ServiceUnavailable
            );
        }
    }
}
