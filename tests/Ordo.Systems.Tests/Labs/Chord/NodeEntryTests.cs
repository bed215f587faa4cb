using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Protocol;

namespace Ordo.Systems.Tests.Labs.Chord;

/// <summary>
/// Tests the text format of a node's ID and address, such as <c>(24, 127.0.0.1:5001)</c>. The tests include malformed
/// input.
/// </summary>
public sealed class NodeEntryTests
{
    [Theory]
    [InlineData("(24, 127.0.0.1:5001)", 24, "127.0.0.1:5001")]
    [InlineData("(0, node-1.example:1)", 0, "node-1.example:1")]
    [InlineData("(2147483647, [::1]:65535)", int.MaxValue, "[::1]:65535")]
    public void Entry_round_trips_through_text(string text, int id, string address)
    {
        Assert.True(NodeEntry.TryParse(text, out var entry));
        Assert.Equal(new NodeEntry(id, address), entry);
        Assert.Equal(text, entry.ToString());
    }

    [Theory]
    [InlineData("")]
    [InlineData("(")]
    [InlineData(")")]
    [InlineData("()")]
    [InlineData(", ")]
    [InlineData("(, )")]
    [InlineData("(24)")]
    [InlineData("(24, )")]
    [InlineData("(24, 127.0.0.1)")]
    [InlineData("(24, 127.0.0.1:)")]
    [InlineData("(24, 127.0.0.1:x)")]
    [InlineData("(24, 127.0.0.1:70000)")]
    [InlineData("(24, :5001)")]
    [InlineData("(-1, 127.0.0.1:5001)")]
    [InlineData("(2147483648, 127.0.0.1:5001)")]
    [InlineData("( 24, 127.0.0.1:5001)")]
    [InlineData("24, 127.0.0.1:5001")]
    [InlineData("(24, 127.0.0.1:5001) ")]
    [InlineData("(24, a b:5001)")]
    [InlineData("(24, a\n:5001)")]
    public void Rejects_a_malformed_entry(string text)
    {
        Assert.False(NodeEntry.TryParse(text, out var entry));
        Assert.Null(entry);
    }

    [Fact]
    public void Rejects_every_truncated_entry()
    {
        const string ValidEntry = "(24, [::1]:5001)";
        for (var from = 0; from < ValidEntry.Length; from++)
        {
            for (var to = from; to < ValidEntry.Length; to++)
            {
                Assert.False(NodeEntry.TryParse(ValidEntry[from..to], out _));
            }
        }
    }

    [Theory]
    [InlineData("::1", "5001", "[::1]:5001")]
    [InlineData("[::1]", "5001", "[::1]:5001")]
    [InlineData("localhost", "05001", "localhost:5001")]
    [InlineData("my_node-1", "5001", "my_node-1:5001")]
    public void Host_and_port_are_normalized(string host, string port, string expected)
    {
        Assert.True(HostAndPort.TryCreate(host, port, out var address, out _));
        Assert.Equal(expected, address.ToString());
        Assert.Equal($"http://{expected}/", address.ToUri().AbsoluteUri);
        Assert.True(HostAndPort.TryParse(expected, out var parsed));
        Assert.Equal(address, parsed);
    }

    [Theory]
    [InlineData("", "5001")]
    [InlineData("[", "5001")]
    [InlineData("[::1", "5001")]
    [InlineData("a/b", "5001")]
    [InlineData("a", "")]
    [InlineData("a", "+5")]
    [InlineData("a", " 5")]
    [InlineData("a", "99999999999999999999")]
    public void Rejects_an_invalid_host_or_port(string host, string port)
    {
        Assert.False(HostAndPort.TryCreate(host, port, out _, out var error));
        Assert.EndsWith(".", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Rejects_a_host_longer_than_255_characters() =>
        Assert.False(HostAndPort.TryCreate(string.Join('.', Enumerable.Repeat("abcdefgh", 29)), "1", out _, out _));
}
