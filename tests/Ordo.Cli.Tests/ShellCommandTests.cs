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
    [InlineData("ordo-data/member-1", "'ordo wal ordo-data/member-1'")]
    [InlineData("my data", "`ordo wal 'my data'`")]
    public void Quotes_of_a_value_differ_from_those_around_its_command(string path, string expected) =>
        Assert.Equal(expected, ShellCommand.Mention($"ordo wal {path}"));
}
