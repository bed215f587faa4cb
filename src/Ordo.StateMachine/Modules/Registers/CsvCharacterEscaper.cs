using System;
using System.Globalization;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Makes the <see cref="InvisibleCharacters"/> in a cell of a register's CSV export visible.</summary>
public static class CsvCharacterEscaper
{
    private const int EscapeLength = 6;

    /// <summary>
    /// Writes escapes such as <c>\u202e</c>. If the text itself looks like an escape, its backslash is escaped, so that
    /// <see cref="Unescape"/> can restore it.
    /// </summary>
    public static string Escape(string text)
    {
        if (!text.Contains('\\', StringComparison.Ordinal))
        {
            return InvisibleCharacters.Escape(text);
        }

        var escaped = new StringBuilder(text.Length);
        for (var i = 0; i < text.Length; i++)
        {
            escaped.Append(text[i]);
            if (ParseEscape(text.AsSpan(i)) is not null)
            {
                escaped.Append("u005c");
            }
        }

        return InvisibleCharacters.Escape(escaped.ToString());
    }

    /// <summary>Undoes <see cref="Escape"/>.</summary>
    public static string Unescape(string cell)
    {
        var text = new StringBuilder(cell.Length);
        var i = 0;
        while (i < cell.Length)
        {
            var escaped = ParseEscape(cell.AsSpan(i));
            text.Append(escaped ?? cell[i]);
            i += escaped is null ? 1 : EscapeLength;
        }

        return text.ToString();
    }

    /// <summary>Returns the character whose escape starts the text, or null.</summary>
    private static char? ParseEscape(ReadOnlySpan<char> text) =>
        text is ['\\', 'u', _, _, _, _, ..]
        && ushort.TryParse(
            text[2..EscapeLength],
            NumberStyles.AllowHexSpecifier,
            CultureInfo.InvariantCulture,
            out var code
        )
            ? (char)code
            : null;
}
