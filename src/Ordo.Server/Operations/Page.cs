namespace Ordo.Server.Operations;

/// <summary>One page of a list.</summary>
/// <param name="NextAfter">Where the next page starts, or an empty string if this page is the last.</param>
internal sealed record Page<T>(List<T> Items, string NextAfter);

/// <summary>Applies the field <c>limit</c>, which has the same meaning in every request.</summary>
internal static class Page
{
    public const int MaxSize = 1000;

    public static string? ValidateLimit(bool hasLimit, uint limit) =>
        hasLimit && limit is 0 or > MaxSize ? $"Invalid limit {limit}. Use 1 to {MaxSize}." : null;

    /// <param name="limit">A validated limit. Protobuf returns 0 if the field is absent.</param>
    public static int GetSize(uint limit) => limit == 0 ? MaxSize : RequestFields.ToInt32(limit);

    public static Page<T> Take<T>(IEnumerable<T> items, uint limit, Func<T, string> getName)
    {
        var size = GetSize(limit);
        var page = items.Take(size + 1).ToList();
        return page.Count > size ? new(page[..size], getName(page[size - 1])) : new(page, NextAfter: "");
    }
}
