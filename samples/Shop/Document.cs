using System.Security.Cryptography;
using System.Text.Json;
using Microsoft.EntityFrameworkCore;

namespace Shop;

/// <summary>The data that invoices and credit notes have in common. An order has at most one of each.</summary>
[PrimaryKey(nameof(Tenant), nameof(OrderId))]
internal abstract class Document
{
    public required string Tenant { get; init; }

    public required string OrderId { get; init; }

    /// <summary>A number such as INV-2026-00017. It is null in a draft, and while Ordo cannot issue one.</summary>
    public string? Number { get; private set; }

    /// <summary>The day on which the document became final, or null for a draft.</summary>
    public DateOnly? Date { get; set; }

    public required string Customer { get; init; }

    /// <summary>The amount in cents, which is negative for a credit note.</summary>
    public required int Cents { get; init; }
}

internal sealed class Invoice : Document
{
    /// <summary>Links this invoice to the tenant's previous one. It is stored together with the number.</summary>
    public string? Hash { get; set; }

    /// <summary>All of the shop's names start with <c>shop.</c>, so it needs permissions only on that prefix.</summary>
    public static string GetSequence(string tenant) => $"shop.{tenant}.invoices";

    public string ComputeHash(Invoice? previous)
    {
        object?[] fields = [previous?.Hash, Tenant, OrderId, Number, Date, Customer, Cents];
        return Convert.ToHexString(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes(fields)));
    }
}

internal sealed class CreditNote : Document
{
    /// <summary>The number of the invoice that this credit note reverses.</summary>
    public required string CreditedInvoice { get; init; }
}
