using Ordo.Primitives;

namespace Ordo.Cli.Tests;

public sealed class ShellCommandTests
{
    [Fact]
    [Kind(TestKind.RealTime)]
    public async Task Shell_receives_each_value_unchanged()
    {
        string[] values = ["", "a b", "it's", "\"$HOME\"", "`echo a`", "a;b", "*", "~", "#1", @"a\b", "[::1]:1", "{0}"];
        var script = string.Join('\n', values.Select(value => ShellCommand.Format($"printf '<%s>\\n' {value}")));

        var result = await TestChildProcess.RunAsync(Repository.Root, "/bin/sh", ["-c", script]);

        Assert.Equal(values.Select(value => $"<{value}>"), result.AssertSuccess());
    }

    [Theory]
    [InlineData("a", "b", "ordo consumer update a b --offset 7")]
    [InlineData("-a", "b", "ordo consumer update --offset 7 -- -a b")]
    [InlineData("a", "--json", "ordo consumer update --offset 7 -- a --json")]
    public void Names_that_look_like_options_follow_a_double_dash(string topic, string name, string expected)
    {
        var command = ShellCommand.Format($"ordo consumer update {topic} {name} --offset {7}");

        Assert.Equal(expected, command);
        Assert.Equal(name, OrdoProgram.Parse(command.Split(' ')[1..]).GetValue<string>("consumer"));
    }

    [Theory]
    [InlineData("ordo-data/member-1", "'ordo wal ordo-data/member-1'")]
    [InlineData("my data", "`ordo wal 'my data'`")]
    public void Quotes_of_a_value_differ_from_those_around_its_command(string path, string expected) =>
        Assert.Equal(expected, ShellCommand.Mention($"ordo wal {path}"));
}
