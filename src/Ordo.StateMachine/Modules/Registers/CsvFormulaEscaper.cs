using System;
using System.Text;

namespace Ordo.StateMachine;

/// <summary>Keeps a spreadsheet from evaluating a cell of a register's CSV export as a formula.</summary>
/// <remarks>
/// The export contains idempotency keys and void reasons, which users choose. A user could hide a formula in them that
/// runs when an auditor opens the file. As OWASP recommends, such text is prefixed with an apostrophe
/// (https://owasp.org/www-community/attacks/CSV_Injection). In many locales, a spreadsheet splits lines at semicolons
/// instead of commas, and then fails to recognize quoted fields. A cell can then start after any semicolon, tab or line
/// break within the text. Formulas are escaped at these positions too.
/// </remarks>
public static class CsvFormulaEscaper
{
    private const char EscapePrefix = '\'';

    /// <summary>
    /// The characters that start a formula, their full-width forms, and the apostrophe. Apostrophes are escaped so that
    /// <see cref="Unescape"/> can restore the original text.
    /// </summary>
    private const string CharsRequiringEscape = "=+-@\uFF1D\uFF0B\uFF0D\uFF20'";

    /// <summary>Inserts an apostrophe wherever a spreadsheet could see the start of a formula.</summary>
    /// <param name="afterCommas">
    /// Whether a cell can also start after a comma. Set it for a file that is separated by semicolons, which a
    /// spreadsheet may split at commas.
    /// </param>
    public static string Escape(string text, bool afterCommas = false)
    {
        // Few cells need an escape, so the text is copied only when the first one is found.
        StringBuilder? escaped = null;
        for (var i = 0; i < text.Length; i++)
        {
            if (IsPossibleCellStart(text, i, afterCommas) && NeedsEscape(text.AsSpan(i)))
            {
                escaped ??= new StringBuilder().Append(text, 0, i);
                escaped.Append(EscapePrefix);
            }

            escaped?.Append(text[i]);
        }

        return escaped?.ToString() ?? text;
    }

    /// <summary>Undoes <see cref="Escape"/>.</summary>
    public static string Unescape(string cell, bool afterCommas = false)
    {
        var text = new StringBuilder(cell.Length);
        for (var i = 0; i < cell.Length; i++)
        {
            var isInserted =
                cell[i] == EscapePrefix && IsPossibleCellStart(cell, i, afterCommas) && NeedsEscape(cell.AsSpan(i + 1));
            if (!isInserted)
            {
                text.Append(cell[i]);
            }
        }

        return text.ToString();
    }

    private static bool IsPossibleCellStart(string text, int index, bool afterCommas) =>
        index == 0 || text[index - 1] is ';' or '\t' or '\r' or '\n' || (afterCommas && text[index - 1] == ',');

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
