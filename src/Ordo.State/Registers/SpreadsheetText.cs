using System;

namespace Ordo.State;

/// <summary>Keeps a spreadsheet from evaluating a cell of a register's CSV export as a formula.</summary>
/// <remarks>
/// Users choose idempotency keys and void reasons, and an auditor opens the export. The defense is the apostrophe
/// prefix that OWASP recommends (https://owasp.org/www-community/attacks/CSV_Injection).
/// It protects only cells that are split at commas, not a spreadsheet that is set to split at semicolons.
/// </remarks>
public static class SpreadsheetText
{
    private const char Prefix = '\'';

    /// <summary>The characters that start a formula, and the prefix itself, so that escaping can be undone.</summary>
    private const string Escaped = "=+-@'";

    /// <summary>Adds the prefix to a text that could be a formula. Leading white space is ignored.</summary>
    public static string Escape(string text) => NeedsEscape(text) ? Prefix + text : text;

    /// <summary>Undoes <see cref="Escape"/>.</summary>
    public static string Unescape(string cell) =>
        cell is [Prefix, ..] && NeedsEscape(cell.AsSpan(1)) ? cell[1..] : cell;

    private static bool NeedsEscape(ReadOnlySpan<char> text) =>
        text.TrimStart() is [var first, ..] && Escaped.Contains(first, StringComparison.Ordinal);
}
