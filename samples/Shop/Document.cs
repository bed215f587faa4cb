using System.ComponentModel.DataAnnotations;

namespace Shop;

/// <summary>The data that invoices and credit notes have in common. An order has at most one of each.</summary>
internal abstract class Document
{
    [Key]
    public required string OrderId { get; init; }

    /// <summary>A number such as INV-2026-00017. SaveChanges assigns it.</summary>
    public string Number { get; private set; } = "";

    public DateOnly Date { get; set; }

    public required string Customer { get; init; }

    /// <summary>The amount in cents, which is negative for a credit note.</summary>
    public required int Cents { get; init; }
}

internal sealed class Invoice : Document;

internal sealed class CreditNote : Document
{
    /// <summary>The number of the invoice that this credit note reverses.</summary>
    public required string CreditedInvoice { get; init; }
}
