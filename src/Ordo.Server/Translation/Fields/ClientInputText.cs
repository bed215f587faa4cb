namespace Ordo.Server;

/// <summary>Quotes a client's input in an error message.</summary>
internal static class ClientInputText
{
    /// <summary>
    /// The number of characters after which input is truncated. Numbers and typical names and keys fit completely.
    /// </summary>
    private const int MaxQuotedLength = 60;

    public static string QuoteAndTruncate(string? text) =>
        text is { Length: > MaxQuotedLength } ? $"'{text[..MaxQuotedLength]}…'" : $"'{text}'";
}
