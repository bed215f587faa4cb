using System;

namespace Ordo.Primitives;

/// <summary>Makes untrusted text safe to print on one line of a terminal or log.</summary>
/// <remarks>Sanitized text cannot move the cursor, change colors or start a new line.</remarks>
public static class LineSanitizer
{
    /// <summary>
    /// Replaces line endings and tabs with spaces, and other <see cref="InvisibleCharacters"/> with escapes such as
    /// <c>\u001b</c>.
    /// </summary>
    public static string Sanitize(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return InvisibleCharacters.Escape(text.ReplaceLineEndings(" ").Replace('\t', ' '));
    }
}
