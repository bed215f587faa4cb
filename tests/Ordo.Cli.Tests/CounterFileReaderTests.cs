using System.Text;
using Ordo.Cli.Import;
using Ordo.Server.Features;

namespace Ordo.Cli.Tests;

public sealed class CounterFileReaderTests
{
    private readonly List<string> _errors = [];

    [Theory]
    [InlineData("a,41\nb,7\n")]
    [InlineData("\uFEFFa;41;\r\n;;\r\n\r\n\"b\";\"007\";\r\n")]
    [InlineData("a\t41\rb\t7\ra\t41\r")]
    [InlineData("sep=;\nCounters, January\nNote;Last ID;Name\nx, y;41;a\n;=\"7\";'b\n")]
    [InlineData("name,last,step\na,41,1\nname,last,step\nb,7,1\n")]
    [InlineData(" name | last_value \n------+-----\n a | 41\n b | 7\n(2 rows)\n")]
    public void Layout_gives_the_counters_of_its_clean_form(string file)
    {
        Assert.Equal([new("a", 41, 1), new("b", 7, 1)], Read(file));
        Assert.Empty(_errors);
    }

    [Theory]
    [InlineData("b,1,234", "has the wrong number of cells")]
    [InlineData("b 7", "has the wrong number of cells")]
    [InlineData("b,\"1,234\"", "has '1,234' as the last ID of 'b'")]
    [InlineData("b,1.42E+18", "has '1.42E+18' as the last ID")]
    [InlineData("b,", "has '' as the last ID")]
    [InlineData("b,none", "has 'none' as the last ID")]
    [InlineData("b,-2", "from -1 to 9223372036854775806")]
    [InlineData("b,9223372036854775807", "from -1 to 9223372036854775806")]
    [InlineData("b/c,7", "has the name 'b/c'")]
    [InlineData("\"b,7", "has a quote that is not closed")]
    public void Bad_row_has_one_error_with_its_line_wherever_it_is(string row, string error)
    {
        Assert.Equal([new("a", 41, 1)], Read($"{row}\r\na,41\r\n\r\n{row}\r\n"));
        Assert.Equal(["Line 1", "Line 4"], _errors.Select(message => message[..6]));
        Assert.All(_errors, message => Assert.Contains(error, message, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("a,41\nb,7", "Line 2 has no line break")]
    [InlineData("a,41\na,50\n", "Line 2 has other values for 'a' than line 1")]
    [InlineData("Year,2026\nname,last\na,41\n", "Line 2 is a header below other rows")]
    [InlineData("name,last,step\na,41,0\n", "Line 2 has '0' as the step of 'a'")]
    [InlineData("total,1\na,41\nTotal,42\n", "Line 3 looks like a total")]
    [InlineData("name,last,max\n", "Line 1 has the titles 'last' and 'max'")]
    public void Ambiguous_file_is_reported(string file, string error)
    {
        Read(file);
        Assert.StartsWith(error, Assert.Single(_errors), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PK\u0003\u0004\0", "workbook")]
    [InlineData("[{\"name\":\"a\"}]\n", "JSON")]
    [InlineData("a\0,\01\0", "binary")]
    public void Other_format_is_named(string file, string kind) =>
        Assert.Contains(kind, Assert.Throws<NumberFileException>(() => Read(file)).Message, StringComparison.Ordinal);

    private List<OldCounter> Read(string file)
    {
        using var stream = new MemoryStream(Encoding.UTF8.GetBytes(file));
        return [.. new CounterFileReader(_errors.Add).Read(stream)];
    }
}
