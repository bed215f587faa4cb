using System.ComponentModel.DataAnnotations;

namespace Shop;

/// <summary>A customer's order.</summary>
/// <param name="Id">An ID that the client chooses, and repeats in a retry.</param>
/// <param name="Customer">The customer's name.</param>
/// <param name="Cents">The price in cents.</param>
/// <param name="Draft">Whether the invoice gets no number until the order is confirmed.</param>
public sealed record Order(
    [Required, RegularExpression("[A-Za-z0-9-]{1,64}")] string Id,
    [Required] string Customer,
    [Range(1, int.MaxValue)] int Cents,
    bool Draft = false
);
