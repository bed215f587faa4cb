using Ordo.Cli.Clients;

namespace Ordo.Cli.Tests.Clients;

/// <summary>Tests the parsing of the member addresses that a user passes to <c>--server</c>.</summary>
public sealed class ApiServerAddressTests
{
    [Theory]
    [InlineData("127.0.0.1:7410,7420,7430", "127.0.0.1:7410 127.0.0.1:7420 127.0.0.1:7430")]
    [InlineData("7410", "127.0.0.1:7410")]
    [InlineData("one:1, two:2,3", "one:1 two:2 two:3")]
    [InlineData("http://one:1/,2", "one:1 one:2")]
    [InlineData("[::1]:7410,7420", "[::1]:7410 [::1]:7420")]
    public void Bare_port_inherits_the_preceding_host(string text, string expected)
    {
        Assert.True(ApiServerAddress.TryParseList(text, out var servers));
        Assert.Equal(expected, string.Join(' ', servers));
    }

    [Fact]
    public void Bare_port_inherits_the_preceding_scheme()
    {
        Assert.True(ApiServerAddress.TryParseList("https://one:1/,2,two:3", out var servers));
        Assert.Equal(["https://one:1", "https://one:2", "http://two:3"], servers.Select(server => server.Url));
    }

    [Theory]
    [InlineData("")]
    [InlineData("host")]
    [InlineData("host:")]
    [InlineData(":7410")]
    [InlineData("host:0")]
    [InlineData("host:65536")]
    [InlineData("host:+1")]
    [InlineData("host:1,")]
    [InlineData("http://host:1/v1")]
    [InlineData("a b:7410")]
    [InlineData("a/b:7410")]
    [InlineData("user@host:7410")]
    [InlineData("a?b:7410")]
    [InlineData("%41:7410")]
    public void Rejects_an_invalid_server_list(string text) => Assert.False(ApiServerAddress.TryParseList(text, out _));
}
