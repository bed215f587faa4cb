using Ordo.Systems.Labs.Chord.Client;

namespace Ordo.Systems.Tests.Labs.Chord;

/// <summary>Tests the parsing of valid and malformed interactive commands.</summary>
public sealed class ReplCommandParserTests
{
    [Theory]
    [InlineData("save \u201CKazan\u201D This is text for Kazan", "Kazan", "This is text for Kazan")]
    [InlineData("save \"Kazan\" This is text for Kazan", "Kazan", "This is text for Kazan")]
    [InlineData("save \u201Csome key\u201D some \u201Ctext\u201D here", "some key", "some \u201Ctext\u201D here")]
    [InlineData("save \"some key\" some \"text\" here", "some key", "some \"text\" here")]
    [InlineData("save \"\" of the empty key", "", "of the empty key")]
    [InlineData("save \u201C\u201D of the empty key", "", "of the empty key")]
    [InlineData("save \"key\"", "key", "")]
    [InlineData("save \"key\" ", "key", "")]
    [InlineData("save \"key\"text", "key", "text")]
    [InlineData("save \"key\"  two  blanks ", "key", " two  blanks ")]
    [InlineData("save \u201Csay \"hi\"\u201D text", "say \"hi\"", "text")]
    [InlineData("save \"say \u201Chi\u201D\" text", "say \u201Chi\u201D", "text")]
    [InlineData("save \u201Dboth closing\u201D text", "both closing", "text")]
    [InlineData("save \"mixed\u201D text", "mixed", "text")]
    [InlineData("save \u201Cmixed\" text", "mixed", "text")]
    [InlineData("save \u201Elow\u201C text", "low", "text")]
    [InlineData("save \"ключ 鍵 🗝\" текст", "ключ 鍵 🗝", "текст")]
    [InlineData("  save   \"key\" text", "key", "text")]
    public void Save_parses_a_quoted_key_followed_by_the_text(string line, string key, string text) =>
        Assert.Equal(new ReplCommand.Save(key, text), ReplCommandParser.Parse(line));

    [Theory]
    [InlineData("find Kazan", "Kazan")]
    [InlineData("find some key", "some key")]
    [InlineData("find \"quoted\"", "\"quoted\"")]
    [InlineData("find  blank before", " blank before")]
    [InlineData("find blank behind ", "blank behind ")]
    [InlineData("find 7", "7")]
    [InlineData("find ", "")]
    [InlineData("find", "")]
    public void Find_and_remove_use_the_rest_of_the_line_as_the_key(string line, string key)
    {
        Assert.Equal(new ReplCommand.Find(key), ReplCommandParser.Parse(line));
        Assert.Equal(new ReplCommand.Remove(key), ReplCommandParser.Parse("remove" + line[4..]));
    }

    [Theory]
    [InlineData("save")]
    [InlineData("save ")]
    [InlineData("save Kazan text")]
    [InlineData("save \"")]
    [InlineData("save \"no end")]
    [InlineData("save \u201Cno end")]
    [InlineData("save \u201C")]
    public void Save_without_a_quoted_key_returns_a_usage_hint(string line) =>
        Assert.Equal(
            new ReplCommand.Invalid("Put the key in quotes: save \"<key>\" <text>"),
            ReplCommandParser.Parse(line)
        );

    [Theory]
    [InlineData("connect 127.0.0.1:5000", "127.0.0.1:5000")]
    [InlineData("connect  localhost:5000 ", "localhost:5000")]
    [InlineData("connect nonsense", "nonsense")]
    public void Connect_parses_the_address(string line, string address) =>
        Assert.Equal(new ReplCommand.Connect(address), ReplCommandParser.Parse(line));

    [Fact]
    public void Ignores_whitespace_around_commands_without_arguments()
    {
        Assert.Equal(new ReplCommand.GetInfo(), ReplCommandParser.Parse(" get_info "));
        Assert.Equal(new ReplCommand.Quit(), ReplCommandParser.Parse("quit "));
        Assert.Equal(new ReplCommand.Empty(), ReplCommandParser.Parse("   "));
        Assert.Equal(new ReplCommand.Empty(), ReplCommandParser.Parse(""));
        Assert.IsType<ReplCommand.Invalid>(ReplCommandParser.Parse("connect "));
    }

    [Theory]
    [InlineData("help")]
    [InlineData("Find x")]
    [InlineData("findx")]
    [InlineData("\0\u001b[2J")]
    public void Unknown_command_returns_the_list_of_commands(string line) =>
        Assert.StartsWith(
            "Commands: connect <ip>:<port>, get_info",
            Assert.IsType<ReplCommand.Invalid>(ReplCommandParser.Parse(line)).UsageHint,
            StringComparison.Ordinal
        );

    [Fact]
    public void Random_input_never_throws()
    {
        var seed = TestSeed.Get();
        var random = new Random(seed);
        string[] tokens =
        [
            "save",
            "find",
            "remove",
            "connect",
            " ",
            "\"",
            "\u201C",
            "\u201D",
            "\u201E",
            "x",
            "\ud83d\udddd",
            "\t",
        ];
        for (var i = 0; i < 20_000; i++)
        {
            var line = string.Concat(
                Enumerable.Range(0, random.Next(8)).Select(_ => tokens[random.Next(tokens.Length)])
            );
            Assert.True(ReplCommandParser.Parse(line) is not null, $"seed {seed}: {line}");
        }
    }
}
