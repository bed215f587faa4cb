using System;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>Keeps a spreadsheet from evaluating a cell of a register's CSV export as a formula.</summary>
/// <remarks>
/// Users choose idempotency keys and void reasons, and an auditor opens the export. The defense is the apostrophe
/// prefix that OWASP recommends (https://owasp.org/www-community/attacks/CSV_Injection). In many locales a spreadsheet
/// splits lines at semicolons instead of commas. It then also misses the quotes around a field, so a cell can start
/// after any semicolon, tab or line break within the text. Each of these positions is escaped.
/// </remarks>
public static class CsvFormulaEscaper
{
    private const char EscapePrefix = '\'';

    /// <summary>The characters that start a formula, and the prefix itself, so that escaping can be undone.</summary>
    private const string CharsRequiringEscape = "=+-@'";

    /// <summary>Inserts the prefix wherever a cell could start with a formula.</summary>
    public static string Escape(string text)
    {
        var escaped = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            if (IsPossibleCellStart(text, i) && NeedsEscape(text.AsSpan(i)))
            {
                escaped.Append(EscapePrefix);
            }

            escaped.Append(text[i]);
        }

        return escaped.ToString();
    }

    /// <summary>Undoes <see cref="Escape"/>.</summary>
    public static string Unescape(string cell)
    {
        var text = new StringBuilder(cell.Length);
        for (var i = 0; i < cell.Length; i++)
        {
            var isInserted = cell[i] == EscapePrefix && IsPossibleCellStart(cell, i) && NeedsEscape(cell.AsSpan(i + 1));
            if (!isInserted)
            {
                text.Append(cell[i]);
            }
        }

        return text.ToString();
    }

    private static bool IsPossibleCellStart(string text, int index) =>
        index == 0 || text[index - 1] is ';' or '\t' or '\r' or '\n';

    /// <summary>
    /// Returns whether the text starts with a character that must be escaped. Leading white space and quotes are
    /// skipped, because a spreadsheet may drop them before it looks for a formula.
    /// </summary>
    private static bool NeedsEscape(ReadOnlySpan<char> text)
    {
        foreach (var character in text)
        {
            if (character != '"' && !char.IsWhiteSpace(character))
            {
                return CharsRequiringEscape.Contains(character, StringComparison.Ordinal);
            }
        }

        return false;
    }
}
