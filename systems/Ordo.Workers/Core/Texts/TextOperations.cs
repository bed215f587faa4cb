using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Ordo.Workers.Core.Texts;

/// <summary>What is done to texts.</summary>
internal static class TextOperations
{
    /// <summary>
    /// The text backwards, by code points: a character of two units stays whole, and half of one stays what it is.
    /// </summary>
    public static string Reverse(string text) => string.Create(text.Length, text, static (reversed, text) =>
        {
            var writeIndex = reversed.Length;
            for (var readIndex = 0; readIndex < text.Length; )
            {
                var length = Rune.TryGetRuneAt(text, readIndex, out var rune) ? rune.Utf16SequenceLength : 1;
                writeIndex -= length;
                text.AsSpan(readIndex, length).CopyTo(reversed[writeIndex..]);
                readIndex += length;
            }
        });

    /// <summary>The parts between the delimiters, empty ones among them; an empty text is one empty part.</summary>
    /// <returns>False for an empty delimiter, which is between any two characters and nowhere.</returns>
    public static bool TrySplit(string text, string delimiter, [NotNullWhen(true)] out string[]? parts)
    {
        parts = delimiter.Length == 0 ? null : text.Split(delimiter, StringSplitOptions.None);
        return parts is not null;
    }
}
