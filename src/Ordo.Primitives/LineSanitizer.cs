using System;
using System.Globalization;
using System.Linq;
using System.Text;

namespace Ordo.Primitives;

/// <summary>Text for one line of a terminal or a log, whoever wrote it.</summary>
/// <remarks>A stranger's words cannot move the cursor, change colours or begin a line of their own.</remarks>
public static class LineSanitizer
{
    /// <summary>
    /// The text with a blank for each line end and tab, and <c>\u001b</c> for every other character that controls.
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
    /// Whether a character controls instead of showing something, as one does that turns the direction of text.
    /// </summary>
    public static bool IsControlCharacter(char character) =>
        char.GetUnicodeCategory(character)
            is UnicodeCategory.Control
                or UnicodeCategory.Format
                or UnicodeCategory.LineSeparator
                or UnicodeCategory.ParagraphSeparator;
}
