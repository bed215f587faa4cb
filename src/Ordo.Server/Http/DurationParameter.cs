namespace Ordo.Server.Http;

/// <summary>Parses a query parameter such as <c>wait</c>, which is a whole number followed by a unit.</summary>
internal static class DurationParameter
{
    private const int MinuteMs = 60_000;

    private static readonly (string Suffix, int Ms)[] Units =
    [
        ("ms", 1),
        ("s", 1000),
        ("m", MinuteMs),
        ("h", 60 * MinuteMs),
        ("d", 24 * 60 * MinuteMs),
    ];

    /// <summary>Returns the time in milliseconds, or 0 if the request does not have the parameter.</summary>
    /// <exception cref="BindingException">The text is malformed, or the time exceeds the maximum.</exception>
    public static long ParseMs(string? text, long maxMs, string name = "wait")
    {
        if (text is null)
        {
            return 0;
        }

        var (suffix, unitMs) = Array.Find(Units, unit => text.EndsWith(unit.Suffix, StringComparison.Ordinal));
        var maxUnit = Array.FindLast(Units, unit => maxMs % unit.Ms == 0);
        return unitMs > 0 && ValueRule.TryParseNumber(text[..^suffix.Length], out var count) && count <= maxMs / unitMs
            ? count * unitMs
            : throw BindingException.InvalidValue(
                name,
                text,
                $"a time such as 500ms, 30s or 2m, up to {maxMs / maxUnit.Ms}{maxUnit.Suffix}"
            );
    }
}
