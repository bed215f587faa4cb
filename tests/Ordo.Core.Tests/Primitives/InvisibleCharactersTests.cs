using System.Globalization;
using System.Text;

namespace Ordo.Primitives.Tests;

public sealed class InvisibleCharactersTests
{
    [Theory]
    [InlineData("\u0645\u06CC\u200C\u0631\u0648\u0645")] // Persian
    [InlineData("PDF\u200C\u0647\u0627")] // A Persian plural of a Latin word
    [InlineData("\u0D28\u0D4D\u200D")] // Malayalam, at the end of a word
    [InlineData("\U0001F469\U0001F3FD\u200D\U0001F4BB")] // An emoji with a skin tone
    [InlineData("\u2764\uFE0F\u200D\U0001F525")] // An emoji with a variation selector
    [InlineData("1\uFE0F\u20E3")] // A keycap
    [InlineData("a\tb\r\n\uFFFD")]
    public void Ordinary_spelling_is_unchanged(string text) => Assert.Equal(text, InvisibleCharacters.Escape(text));

    [Theory]
    [InlineData("ad\u200Dmin\u200C", @"ad\u200dmin\u200c")]
    [InlineData("a\U000E0041", @"a\udb40\udc41")]
    [InlineData("a\uFE0F\U000E0100\u3164\u034F", @"a\ufe0f\udb40\udd00\u3164\u034f")]
    [InlineData("\u2764\uFE0F\uFE0F", "\u2764\uFE0F\\ufe0f")]
    [InlineData("\u0645\u200C\u200D\u200C", "\u0645\u200C\\u200d\\u200c")]
    public void Hidden_text_is_escaped(string text, string expected) =>
        Assert.Equal(expected, InvisibleCharacters.Escape(text));

    [Fact]
    public void Half_of_a_surrogate_pair_is_escaped() =>
        Assert.Equal(@"\udc41a\udb40", InvisibleCharacters.Escape("\uDC41a\uDB40"));

    [Fact]
    public void Every_control_character_separator_and_format_character_is_found()
    {
        // These format characters are visible signs that span the following digits.
        int[] signs = [.. Enumerable.Range(0x0600, 6), 0x06DD, 0x070F, 0x0890, 0x0891, 0x08E2, 0x110BD, 0x110CD];
        var invisible = Enumerable
            .Range(0, 0x110000)
            .Where(codePoint =>
                CharUnicodeInfo.GetUnicodeCategory(codePoint)
                    is UnicodeCategory.Control
                        or UnicodeCategory.Format
                        or UnicodeCategory.LineSeparator
                        or UnicodeCategory.ParagraphSeparator
            )
            .Except(signs);

        Assert.All(invisible, codePoint => Assert.True(InvisibleCharacters.AreIn($"a{new Rune(codePoint)}b")));
    }
}
