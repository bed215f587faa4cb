using Ordo.Cli.Registers;
using Ordo.StateMachine;

namespace Ordo.Cli.Tests;

public sealed class DocumentNumberParserTests
{
    [Theory]
    [InlineData("A,{id}", "\uFEFFA,1\r\n\r\n A,2 \rA,3", "A,1|A,2|A,3")]
    [InlineData("A,{id}", "number,total\nA,1,50\n\"A,2\",50\nA,3;5,0\nA,4\t50", "A,1|A,2|A,3|A,4")]
    [InlineData("A,{id}", "B,7\nA,1x\n,50", "B,7|A,1x")]
    [InlineData("{series};{yyyy};{id:00}", "B-1;2026;07;50", "B-1;2026;07")]
    [InlineData("{yy}-{id}|{yy}-{id},{MM}", "26-1,5\n27-1,12,5", "26-1|27-1,12")]
    [InlineData("\"A\"{id}", "\"A\"1\n\"\"\"A\"\"2\"", "\"A\"1|\"A\"2")]
    [InlineData("A{id}", "number;line1\nA1;\"x\nA9\"\nB2,50\n\"A3", "A1|B2|\"A3")]
    [InlineData("'+{id}", "'+1\n''+2", "'+1|'+2")]
    public void Numbers_are_found_in_lists_and_tables(string formats, string text, string expected) =>
        Assert.Equal(expected.Split('|'), new DocumentNumberParser(formats.Split('|')).Parse(new StringReader(text)));

    [Fact]
    public void Quoted_line_breaks_are_recognized_throughout_a_long_file()
    {
        var numbers = Enumerable.Range(1, 4000).Select(id => $"A{id}").ToList();
        var note = string.Concat(Enumerable.Repeat("\nA0", 300));
        using var file = new StringReader(string.Concat(numbers.Select(number => $"{number},\"{note}\"\r\n")));

        Assert.Equal(numbers, new DocumentNumberParser(["A{id}"]).Parse(file));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Export_of_the_register_is_read_back(bool semicolons)
    {
        var csv = new RegisterCsvFormat(semicolons, HasByteOrderMark: true);
        var text = csv.Header + csv.FormatLine(["+A,-\";=1", "2026"]);
        Assert.Equal(["+A,-\";=1"], new DocumentNumberParser(["+A,-\";={id}"]).Parse(new StringReader(text)));
    }
}
