using System.Text;
using FsCheck;
using FsCheck.Fluent;
using Ordo.Workers.Core.Texts;

namespace Ordo.Workers.Tests.Texts;

public sealed class TextOperationsTests
{
    private static Arbitrary<string> RandomTextGenerator { get; } =
        Gen.Elements("a", " ", "ö", "\u0301", "😀", "\ud83d", "\ude00", "ab")
            .ArrayOf()
            .Select(string.Concat)
            .ToArbitrary();

    [Theory]
    [InlineData("", "")]
    [InlineData("hello wörld", "dlröw olleh")]
    [InlineData("a😀b", "b😀a")]
    [InlineData("\ude00x\ud83d", "\ud83dx\ude00")]
    public void Reverse_works_on_code_points(string text, string reversed)
    {
        Assert.Equal(reversed, TextOperations.Reverse(text));
    }

    [Fact]
    public void Reverse_preserves_all_code_points()
    {
        Prop.ForAll(RandomTextGenerator, text =>
                text.EnumerateRunes().All(rune => rune == Rune.ReplacementChar)
                || HasUnpairedSurrogate(text)
                || TextOperations.Reverse(text).EnumerateRunes().SequenceEqual(text.EnumerateRunes().Reverse())
            )
            .CheckWithTestSeed();
        Prop.ForAll(RandomTextGenerator, text => TextOperations.Reverse(text).Order().SequenceEqual(text.Order()))
            .CheckWithTestSeed();
    }

    [Theory]
    [InlineData("a b  c", " ", "a|b||c")]
    [InlineData("", " ", "")]
    [InlineData(" ", " ", "|")]
    [InlineData("aXYbXYc", "XY", "a|b|c")]
    [InlineData("aaa", "aa", "|a")]
    [InlineData("é", "\u0301", "é")]
    public void Splits_at_each_delimiter(string text, string delimiter, string parts)
    {
        Assert.True(TextOperations.TrySplit(text, delimiter, out var actual));
        Assert.Equal(parts.Split('|'), actual);
    }

    [Fact]
    public void Joining_the_split_parts_restores_the_text()
    {
        Prop.ForAll(RandomTextGenerator, RandomTextGenerator, (text, delimiter) =>
                TextOperations.TrySplit(text, delimiter, out var parts)
                    ? string.Join(delimiter, parts) == text
                        && parts.All(part => !part.Contains(delimiter, StringComparison.Ordinal))
                    : delimiter.Length == 0
            )
            .CheckWithTestSeed();
    }

    [Fact]
    public void Split_rejects_an_empty_delimiter()
    {
        Assert.False(TextOperations.TrySplit("text", "", out _));
    }

    private static bool HasUnpairedSurrogate(string text) =>
        text.EnumerateRunes().Any(rune => rune == Rune.ReplacementChar);
}
