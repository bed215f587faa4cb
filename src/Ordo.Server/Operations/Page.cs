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

    /// <param name="endsEarly">
    /// Receives the number of items so far, and returns true to end the page before it is full. It must return false
    /// for 0, because the next page starts after the last item of this one.
    /// </param>
    public static Page<T> Take<T>(
        IEnumerable<T> items,
        uint limit,
        Func<T, string> getName,
        Func<int, bool>? endsEarly = null
    )
    {
        var size = GetSize(limit);
        List<T> page = [];
        foreach (var item in items)
        {
            if (page.Count == size || endsEarly?.Invoke(page.Count) == true)
            {
                return new(page, getName(page[^1]));
            }

            page.Add(item);
        }

        return new(page, NextAfter: "");
    }
}
