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
    [InlineData("a\r-1", "\"a\r'-1\"")]
    [InlineData("a\n=1", "\"a\n'=1\"")]
    [InlineData("a; ", "\"a; \"")]
    [InlineData("a,=1", "\"a,=1\"")]
    public void Field_is_quoted_and_its_formulas_are_escaped(string? text, string field) =>
        Assert.Equal(
            $"1,{field}\n",
            new RegisterCsvFormat(UsesSemicolons: false, HasByteOrderMark: false).FormatLine(["1", text])
        );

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
