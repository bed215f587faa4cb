using Ordo.Classics.Raft;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Classics.Tests.Raft;

/// <summary>The format of config.conf.</summary>
public sealed class RaftClusterConfigTests
{
    [Fact]
    public void Parses_the_published_file_format()
    {
        var config = RaftClusterConfig.Parse(["0 127.0.0.1 50000", "", "7\tlocalhost  50001"], "config.conf");
        Assert.Equal(
            ["0 127.0.0.1:50000", "7 localhost:50001"],
            config.MemberIds.Select(member => $"{config[member]}")
        );
        Assert.Equal(new MemberId(2), config.FindMemberId(7));
        Assert.Equal(MemberId.None, config.FindMemberId(1));
    }

    [Theory]
    [InlineData("config.conf has 0 servers, but the number of servers must be from 1 to 255.")]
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
