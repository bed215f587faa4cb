namespace Shop;

/// <summary>The tenant of a service scope. A request sets it from its URL, and numbering from the document.</summary>
internal sealed class CurrentTenant
{
    /// <summary>Null outside a tenant's request. The query filters then show no document.</summary>
    public string? Name { get; set; }
}
