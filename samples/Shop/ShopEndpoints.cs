using Microsoft.Data.Sqlite;
using Ordo.Client;

namespace Shop;

/// <summary>The shop's HTTP handlers. Clients should retry after status 503, but not after status 409.</summary>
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

    /// <summary>Cancels an order. Returns the credit note, or status 204 if there was no invoice.</summary>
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
        Results.Problem("This order was canceled. Use a new order ID.", statusCode: StatusCodes.Status409Conflict);

    /// <summary>
    /// Maps rejections to status 409 and other failures to status 503. A retry is safe, because the transaction was
    /// rolled back. If Ordo already issued a number, the retry gets the same number.
    /// </summary>
    private static async Task<IResult> HandleErrorsAsync(Func<Task<IResult>> handler)
    {
        try
        {
            return await handler();
        }
        catch (OrdoRejectedException rejection) when (rejection.ErrorCode == OrdoErrorCode.NumberVoided)
        {
            return OrderAbandonedResult; // The shop voided the number but failed before recording the cancellation.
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
