using Microsoft.Data.Sqlite;
using Ordo.Client;

namespace Shop;

/// <summary>What the shop answers. After 503 nothing was written, and the same request may be sent again; after 409
/// that would change nothing.</summary>
internal static class ShopRoutes
{
    public static Task<IResult> PlaceAsync(Order order, InvoiceBook book, CancellationToken cancellation) =>
        order.Check() is { } wrong
            ? Task.FromResult(Results.Problem(wrong, statusCode: StatusCodes.Status400BadRequest))
            : AnswerAsync(async () =>
                await book.PlaceAsync(order, cancellation) is { } invoice ? Results.Ok(invoice) : GivenUp
            );

    /// <summary>The credit note; or nothing (204) when there was no invoice to take back.</summary>
    public static Task<IResult> CancelAsync(
        string id,
        string? reason,
        InvoiceBook book,
        CancellationToken cancellation
    ) =>
        (Order.CheckId(id) ?? Order.CheckReason(reason)) is { } wrong
            ? Task.FromResult(Results.Problem(wrong, statusCode: StatusCodes.Status400BadRequest))
            : AnswerAsync(async () =>
                await book.CancelAsync(id, reason ?? "given up", cancellation) is { } credit
                    ? Results.Ok(credit)
                    : Results.NoContent()
            );

    private static IResult GivenUp =>
        Results.Problem("This order was given up. Order under another id.", statusCode: StatusCodes.Status409Conflict);

    /// <summary>
    /// A failure of any kind leaves nothing in the database. A refusal is for a person to look at: asking again is of
    /// no use until something else changes. After every other failure it is what to do, and the key makes the next
    /// attempt get the number of this one, if it got one.
    /// </summary>
    private static async Task<IResult> AnswerAsync(Func<Task<IResult>> deed)
    {
        try
        {
            return await deed();
        }
        catch (OrdoRefusedException refused) when (refused.Refusal == OrdoRefusal.Void)
        {
            return GivenUp; // The shop fell before it could write that down.
        }
        catch (OrdoRefusedException refused)
        {
            return Results.Problem($"No invoice number: {refused.Message}", statusCode: StatusCodes.Status409Conflict);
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
