namespace Ordo.Systems.Labs.Chord.Client;

/// <summary>Parses the commands of the interactive client.</summary>
/// <remarks>
/// For <c>find</c> and <c>remove</c>, the key is the rest of the line. For <c>save</c>, the key is inside the first
/// pair of straight or typographic quotes, and the value follows after one space. Keys and values are used verbatim.
/// </remarks>
internal static class ReplCommandParser
{
    private const string GeneralUsageHint =
        "Commands: connect <ip>:<port>, get_info, save \"<key>\" <text>, find <key>, remove <key>, quit";
    private const string SaveUsageHint = "Put the key in quotes: save \"<key>\" <text>";
    private const string ConnectUsageHint = "The address is missing. Use: connect <ip>:<port>";

    /// <summary>The double quotation marks that can start a key: the ASCII mark and three typographic marks.</summary>
    private const string OpeningQuotes = "\"\u201C\u201D\u201E";

    /// <summary>Parses a line. Returns <see cref="ReplCommand.Invalid"/> for a syntax error.</summary>
    public static ReplCommand Parse(string line)
    {
        var trimmed = line.TrimStart();
        var spaceIndex = trimmed.IndexOf(' ', StringComparison.Ordinal);
        var (commandName, rest) =
            spaceIndex < 0 ? (trimmed.TrimEnd(), "") : (trimmed[..spaceIndex], trimmed[(spaceIndex + 1)..]);
        return commandName switch
        {
            "" => new ReplCommand.Empty(),
            "connect" => rest.Trim() is { Length: > 0 } address
                ? new ReplCommand.Connect(address)
                : new ReplCommand.Invalid(ConnectUsageHint),
            "get_info" => new ReplCommand.GetInfo(),
            "save" => ParseSave(rest.TrimStart()),
            "find" => new ReplCommand.Find(rest),
            "remove" => new ReplCommand.Remove(rest),
            "quit" => new ReplCommand.Quit(),
            _ => new ReplCommand.Invalid(GeneralUsageHint),
        };
    }

    private static ReplCommand ParseSave(string rest)
    {
        if (rest.Length == 0 || !OpeningQuotes.Contains(rest[0], StringComparison.Ordinal))
        {
            return new ReplCommand.Invalid(SaveUsageHint);
        }

        var end = FindClosingQuote(rest);
        if (end < 0)
        {
            return new ReplCommand.Invalid(SaveUsageHint);
        }

        var text = rest[(end + 1)..];
        return new ReplCommand.Save(rest[1..end], text.StartsWith(' ') ? text[1..] : text);
    }

    /// <summary>
    /// Returns the index of the closing quote, or -1 if there is none. Prefers the style of the opening quote. For
    /// example, a key in straight quotes can contain typographic quotes.
    /// </summary>
    private static int FindClosingQuote(string rest)
    {
        var straight = rest.IndexOf('"', 1);
        var typographic = rest.IndexOfAny(['\u201D', '\u201C'], 1);
        var (preferred, other) = rest[0] == '"' ? (straight, typographic) : (typographic, straight);
        return preferred >= 0 ? preferred : other;
    }
}
