using System;
using System.Buffers;
using System.Globalization;
using System.Linq;
using System.Text;

namespace Ordo.Primitives;

/// <summary>Decides which characters must not reach a terminal, a log or a CSV file as they are.</summary>
/// <remarks>
/// These are the control characters, the line and paragraph separators, and the code points that Unicode does not
/// display, such as direction overrides and tags. They can hide text, or change how other text looks. A joiner or a
/// variation selector is allowed where it is part of ordinary spelling, as in a Persian word or an emoji.
/// </remarks>
public static class InvisibleCharacters
{
    private const int ZeroWidthNonJoiner = 0x200C;
    private const int ZeroWidthJoiner = 0x200D;
    private const int TextStyleSelector = 0xFE0E;
    private const int EmojiStyleSelector = 0xFE0F;
    private const int Keycap = 0x20E3;

    /// <summary>Most output has only these characters, which never need an escape.</summary>
    private static readonly SearchValues<char> PlainAscii = SearchValues.Create([
        .. Enumerable.Sequence(' ', '~', step: (char)1),
        '\t',
        '\n',
    ]);

    /// <summary>Returns whether the UTF-16 code unit at an index belongs to an invisible character.</summary>
    /// <remarks>Half of a surrogate pair counts as invisible, because the other half may be written later.</remarks>
    public static bool IsAt(ReadOnlySpan<char> text, int index)
    {
        if (text[index] is >= ' ' and <= '~')
        {
            return false;
        }

        var start = index > 0 && char.IsSurrogatePair(text[index - 1], text[index]) ? index - 1 : index;
        Rune.DecodeFromUtf16(text[start..], out var rune, out var length);
        if (rune.IsBmp && char.IsSurrogate(text[index]))
        {
            return true;
        }

        Rune.DecodeLastFromUtf16(text[..start], out var previous, out _);
        Rune.DecodeFromUtf16(text[(start + length)..], out var next, out _);
        return IsInvisible(rune.Value) && !IsPartOfSpelling(previous.Value, rune.Value, next.Value);
    }

    /// <summary>Returns whether a text has an invisible character. Tabs and line breaks count.</summary>
    public static bool AreIn(ReadOnlySpan<char> text)
    {
        for (var index = 0; index < text.Length; index++)
        {
            if (IsAt(text, index))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Replaces invisible characters with escapes such as <c>\u202e</c>, which are valid in JSON.</summary>
    /// <remarks>Tabs and the line endings LF and CR LF remain.</remarks>
    public static string Escape(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (!text.AsSpan().ContainsAnyExcept(PlainAscii))
        {
            return text;
        }

        StringBuilder? escaped = null;
        for (var index = 0; index < text.Length; index++)
        {
            if (!IsAt(text, index) || text.AsSpan(index) is ['\t' or '\n', ..] or ['\r', '\n', ..])
            {
                escaped?.Append(text[index]);
            }
            else
            {
                escaped ??= new StringBuilder().Append(text, 0, index);
                escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)text[index]:x4}");
            }
        }

        return escaped?.ToString() ?? text;
    }

    private static bool IsInvisible(int codePoint) =>
        codePoint
            is < 0x20 // Control characters
                or (>= 0x7F and <= 0x9F)
                or 0xAD // Soft hyphen
                or 0x034F // Combining grapheme joiner
                or 0x061C // Arabic letter mark
                or (0x115F or 0x1160 or 0x3164 or 0xFFA0) // Hangul fillers
                or (0x17B4 or 0x17B5) // Khmer inherent vowels
                or (>= 0x180B and <= 0x180F) // Mongolian selectors
                or (>= 0x200B and <= 0x200F) // Zero-width characters and direction marks
                or (>= 0x2028 and <= 0x202E) // Line and paragraph separators, embeddings and overrides
                or (>= 0x2060 and <= 0x206F) // Invisible operators and isolates
                or (>= 0xFE00 and <= 0xFE0F) // Variation selectors
                or 0xFEFF // Byte order mark
                or (>= 0xFFF0 and <= 0xFFFB) // Annotations
                or (>= 0x13430 and <= 0x1343F) // Layout of hieroglyphs
                or (>= 0x1BCA0 and <= 0x1BCA3) // Layout of shorthand
                or (>= 0x1D173 and <= 0x1D17A) // Layout of music
                or (>= 0xE0000 and <= 0xE0FFF); // Tags and more variation selectors

    private static bool IsPartOfSpelling(int previous, int codePoint, int next) =>
        codePoint switch
        {
            ZeroWidthJoiner when IsEmoji(next) && (IsEmoji(previous) || previous == EmojiStyleSelector) => true,
            ZeroWidthJoiner or ZeroWidthNonJoiner => UsesJoiners(previous) || UsesJoiners(next),
            TextStyleSelector or EmojiStyleSelector => IsEmoji(previous) || next == Keycap,
            _ => false,
        };

    /// <summary>Covers the Arabic script, the scripts of South and Southeast Asia, and Mongolian.</summary>
    private static bool UsesJoiners(int codePoint) =>
        codePoint is (>= 0x0600 and <= 0x109F) or (>= 0x1780 and <= 0x18AF) && !IsInvisible(codePoint);

    private static bool IsEmoji(int codePoint) =>
        codePoint
            is (0xA9 or 0xAE or 0x203C or 0x2049 or 0x2122 or 0x2139 or 0x3030 or 0x303D or 0x3297 or 0x3299)
                or (>= 0x2190 and <= 0x2BFF)
                or (>= 0x1F000 and <= 0x1FAFF);
}
