using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Ordo.Workers.Core.Texts;

internal static class TextOperations
{
    /// <summary>Reverses a string by code points. Surrogate pairs and unpaired surrogates are preserved.</summary>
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

    /// <summary>Splits a string and keeps empty parts. An empty string has one empty part.</summary>
    /// <returns>False if the delimiter is empty.</returns>
    public static bool TrySplit(string text, string delimiter, [NotNullWhen(true)] out string[]? parts)
    {
        parts = delimiter.Length == 0 ? null : text.Split(delimiter, StringSplitOptions.None);
        return parts is not null;
    }
}
