using Ordo.CommandLine;
using Ordo.Systems.Labs.Raft;

namespace Ordo.Systems.Tests.Labs.Raft;

/// <summary>The format of config.conf.</summary>
public sealed class RaftClusterConfigTests
{
    [Fact]
    public void Parses_the_published_file_format()
    {
        var config = RaftClusterConfig.Parse(["0 127.0.0.1 50000", "", "7\tlocalhost  50001"], "config.conf");
        Assert.Equal(
            ["0 127.0.0.1:50000", "7 localhost:50001"],
            config.Select(server => $"{server.Key} {server.Value}")
        );
    }

    [Theory]
    [InlineData("config.conf lists no servers. Add at least one.")]
    [InlineData("config.conf lists server 0 twice. Use unique IDs.", "0 127.0.0.1 50000", "0 127.0.0.1 50001")]
    [InlineData(
        "config.conf: invalid line '0 127.0.0.1'. Use 'ID ADDRESS PORT', for example '0 127.0.0.1 50000'.",
        "0 127.0.0.1"
    )]
    [InlineData(
        "config.conf: invalid line '0 here 50000'. Use 'ID ADDRESS PORT', for example '0 127.0.0.1 50000'.",
        "0 here 50000"
    )]
    [InlineData(
        "config.conf: invalid line '0 127.0.0.1 0'. Use 'ID ADDRESS PORT', for example '0 127.0.0.1 50000'.",
        "0 127.0.0.1 0"
    )]
    public void Invalid_file_is_reported_in_one_line(string message, params string[] lines)
    {
        Assert.Equal(
            message,
            Assert.Throws<CommandException>(() => RaftClusterConfig.Parse(lines, "config.conf")).Message
        );
    }
}
