namespace Shop;

/// <summary>What a customer orders.</summary>
/// <param name="Id">The customer's own name for the order, so that the same order sent twice is one; letters, digits
/// and dashes, 64 at most.</param>
/// <param name="Customer">Who orders.</param>
/// <param name="Cents">What it costs, at least 1.</param>
internal sealed record Order(string Id, string Customer, long Cents)
{
    /// <summary>What is wrong with it; null when nothing is.</summary>
    public string? Validate() =>
        ValidateId(Id)
        ?? (
            string.IsNullOrWhiteSpace(Customer) ? "customer is missing."
            : Cents < 1 ? "cents must be at least 1."
            : null
        );

    /// <summary>What is wrong with a reason to give an order up; null when nothing is.</summary>
    public static string? ValidateCancellationReason(string? reason) =>
        reason is null or { Length: > 0 and <= 400 } && reason?.Any(char.IsControl) != true
            ? null
            : "reason must be 1 to 400 characters on one line.";

    /// <summary>What is wrong with an order's id; null when nothing is.</summary>
    public static string? ValidateId(string? id) =>
        id is { Length: > 0 and <= 64 } && id.All(character => char.IsAsciiLetterOrDigit(character) || character == '-')
            ? null
            : "id must be 1 to 64 letters, digits and dashes.";
}

/// <summary>An invoice, or a credit note that takes one back.</summary>
/// <param name="Number">As it is printed, such as INV-2026-00017.</param>
/// <param name="Date">What it is dated.</param>
/// <param name="OrderId">The order it is for.</param>
/// <param name="Customer">Who ordered.</param>
/// <param name="Cents">What it costs; below 0 for a credit note.</param>
/// <param name="CreditedInvoice">The number of the invoice that a credit note takes back; null for an invoice.</param>
internal sealed record Document(
    string Number,
    DateOnly Date,
    string OrderId,
    string Customer,
    long Cents,
    string? CreditedInvoice
);
