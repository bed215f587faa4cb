using System;
using System.Globalization;
using System.Linq;
using System.Text;

namespace Ordo.Primitives;

/// <summary>Makes untrusted text safe to print on one line of a terminal or log.</summary>
/// <remarks>Sanitized text cannot move the cursor, change colors or start a new line.</remarks>
public static class LineSanitizer
{
    /// <summary>
    /// Replaces line endings and tabs with spaces, and other control characters with escapes such as <c>\u001b</c>.
    /// </summary>
    public static string Sanitize(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (!text.Any(IsControlCharacter))
        {
            return text;
        }

        var line = new StringBuilder(text.Length + 8);
        foreach (var character in text.ReplaceLineEndings(" ").Replace('\t', ' '))
        {
            if (IsControlCharacter(character))
            {
                line.Append(CultureInfo.InvariantCulture, $"\\u{(int)character:x4}");
            }
            else
            {
                line.Append(character);
            }
        }

        return line.ToString();
    }

    /// <summary>
    /// Returns whether a character is a control, line separator or formatting character, such as a right-to-left
    /// override.
    /// </summary>
    public static bool IsControlCharacter(char character) =>
        char.GetUnicodeCategory(character)
            is UnicodeCategory.Control
                or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;
}
