namespace Ordo.StateMachine;

/// <summary>The characters that a number format must not contain.</summary>
/// <remarks>All members must decide alike, so this list can change only with the feature level.</remarks>
internal static class FormatCharacters
{
    public static bool IsForbidden(char character) =>
        char.IsControl(character)
        || character
            is '\u00AD' // Soft hyphen
                or '\u061C' // Arabic letter mark
                or (>= '\u200B' and <= '\u200F') // Zero-width characters and direction marks
                or (>= '\u2028' and <= '\u202E') // Line separators, embeddings and overrides
                or (>= '\u2060' and <= '\u206F') // Invisible operators and isolates
                or '\uFEFF' // Byte order mark
                or (>= '\uFFF9' and <= '\uFFFB'); // Annotations
}
