namespace Ordo.Server;

/// <summary>Quotes a client's input in an error message.</summary>
internal static class ClientInputText
{
    /// <summary>Long enough for any number, and for names and keys of common length.</summary>
    private const int MaxQuotedLength = 60;

    public static string QuoteAndTruncate(string? text) =>
        text is { Length: > MaxQuotedLength } ? $"'{text[..MaxQuotedLength]}…'" : $"'{text}'";
}
