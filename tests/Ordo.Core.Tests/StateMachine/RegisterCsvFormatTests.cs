namespace Ordo.StateMachine.Tests;

/// <summary>Tests that no text in an exported register can end its field or start a formula.</summary>
public sealed class RegisterCsvFormatTests
{
    [Theory]
    [InlineData(null, "")]
    [InlineData("a-1 = b", "a-1 = b")]
    [InlineData("a,b", "\"a,b\"")]
    [InlineData("a;b", "\"a;b\"")]
    [InlineData("a\"b", "\"a\"\"b\"")]
    [InlineData("=1", "'=1")]
    [InlineData("'a", "''a")]
    [InlineData(" \"@a", "\"' \"\"@a\"")]
    [InlineData("a\t+1", "\"a\t'+1\"")]
    [InlineData("a\r-1", @"a\u000d-1")]
    [InlineData("\uFF1D1", "'\uFF1D1")]
    [InlineData("\u200B=1\u202E\u2028\U000E0041", @"\u200b=1\u202e\u2028\udb40\udc41")]
    [InlineData("\u0645\u06CC\u200C\u0631\u0648\u0645", "\u0645\u06CC\u200C\u0631\u0648\u0645")]
    [InlineData("a\n=1", "\"a\n'=1\"")]
    [InlineData("a; ", "\"a; \"")]
    [InlineData("a,=1", "\"a,=1\"")]
    public void Field_is_quoted_and_its_formulas_are_escaped(string? text, string field) =>
        Assert.Equal(
            $"1,{field}\n",
            new RegisterCsvFormat(UsesSemicolons: false, HasByteOrderMark: false).FormatLine(["1", text])
        );

    [Theory]
    [InlineData("A\U000E0041-1")]
    [InlineData(@"A\u0041\u005c\")]
    [InlineData("A\\\u00AD\\u")]
    public void Escaping_of_invisible_characters_can_be_undone(string text) =>
        Assert.Equal(text, CsvCharacterEscaper.Unescape(CsvCharacterEscaper.Escape(text)));

    [Fact]
    public void With_semicolons_a_formula_after_a_comma_is_escaped_too() =>
        Assert.Equal(
            "1;\"a,'=1\"\n",
            new RegisterCsvFormat(UsesSemicolons: true, HasByteOrderMark: false).FormatLine(["1", "a,=1"])
        );

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Escaping_can_be_undone_for_every_short_text(bool afterCommas)
    {
        const string Alphabet = "a='\";, ";
        List<string> texts = [""];
        for (var length = 1; length <= 4; length++)
        {
            texts = [.. texts.SelectMany(_ => Alphabet, (text, character) => text + character)];
            Assert.All(texts, text =>
                Assert.Equal(text, CsvFormulaEscaper.Unescape(CsvFormulaEscaper.Escape(text, afterCommas), afterCommas))
            );
        }
    }
}
