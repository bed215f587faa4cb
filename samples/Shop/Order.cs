namespace Shop;

/// <summary>A customer's order.</summary>
/// <param name="Id">A client-chosen ID that identifies retries. It has 1 to 64 letters, digits or dashes.</param>
/// <param name="Customer">The customer's name.</param>
/// <param name="Cents">The price in cents, at least 1.</param>
internal sealed record Order(string Id, string Customer, long Cents)
{
    /// <summary>Returns an error message, or null if the order is valid.</summary>
    public string? Validate() =>
        ValidateId(Id)
        ?? (
            string.IsNullOrWhiteSpace(Customer) ? "customer is missing."
            : Cents < 1 ? "cents must be at least 1."
            : null
        );

    /// <summary>Returns an error message, or null if the reason is valid.</summary>
    public static string? ValidateCancellationReason(string? reason) =>
        reason is null or { Length: > 0 and <= 400 } && reason?.Any(char.IsControl) != true
            ? null
            : "reason must be 1 to 400 characters on one line.";

    /// <summary>Returns an error message, or null if the ID is valid.</summary>
    public static string? ValidateId(string? id) =>
        id is { Length: > 0 and <= 64 } && id.All(character => char.IsAsciiLetterOrDigit(character) || character == '-')
            ? null
            : "id must be 1 to 64 letters, digits and dashes.";
}

/// <summary>An invoice, or a credit note that reverses an invoice.</summary>
/// <param name="Number">The formatted number, such as INV-2026-00017.</param>
/// <param name="Date">The document date.</param>
/// <param name="OrderId">The ID of the order.</param>
/// <param name="Customer">The customer's name.</param>
/// <param name="Cents">The amount in cents, which is negative for a credit note.</param>
/// <param name="CreditedInvoice">The number of the reversed invoice, or null if this is an invoice.</param>
internal sealed record Document(
    string Number,
    DateOnly Date,
    string OrderId,
    string Customer,
    long Cents,
    string? CreditedInvoice
);
