using System.Text;
using Ordo.Primitives;
using Ordo.Systems.Labs.Transfer.Core;

namespace Ordo.Systems.Tests.Labs.Transfer;

public sealed class ReceiverTests
{
    private static readonly ClientAddress Client = new("127.0.0.1", 1);

    private readonly RecordingHost _host = new();
    private readonly Receiver _receiver;
    private Instant _now;

    public ReceiverTests() => _receiver = new Receiver(_host, maxFileSize: 5000);

    private string Content => Encoding.UTF8.GetString(Assert.Single(_host.CompleteFiles).Content);

    [Fact]
    public void Duplicates_are_acknowledged_but_not_stored()
    {
        Assert.Equal("a | 8 | 1024", Exchange("s | 7 | f | 4"));
        Assert.Equal("a | 8 | 1024", Exchange("s | 7 | f | 4"));
        Assert.Equal("a | 9", Exchange("d | 8 |  | "));
        Assert.Equal("a | 9", Exchange("d | 8 |  | "));
        Assert.Empty(Exchange("s | 7 | f | 4"));
        Exchange("d | 9 | x");
        Assert.Equal(" | x", Content);
    }

    [Fact]
    public void Bars_without_spaces_are_accepted_and_answered_in_the_same_form()
    {
        Assert.Equal("a|1|1024", Exchange("s|0|name|4"));
        Assert.Equal("a|2", Exchange("d|1| | "));
        Exchange("d|2|x");
        Assert.Equal(" | x", Content);
        Assert.Equal("name", _host.CompleteFiles[0].Name);
    }

    [Theory]
    [InlineData("It is neither", "s |0| f |4")]
    [InlineData("It is neither", "a | 1")]
    [InlineData("no session", "d | 1 | x")]
    [InlineData("already has data", "s | 0 | f | 2", "d | 1 | x", "s | 0 | f | 2")]
    [InlineData("being flushed", "s | 0 | f | 1", "d | 1 | x", "d | 1 | x")]
    [InlineData("the limit with the header is 1024", "s | 0 | f | 2000", "d | 1 | LONG")]
    public void Message_without_a_response_is_logged_with_its_cause(string cause, params string[] datagrams)
    {
        var responses = Array.ConvertAll(datagrams, text =>
            Exchange(text.Replace("LONG", new string('x', 1024), StringComparison.Ordinal))
        );

        Assert.Empty(responses[^1]);
        Assert.Contains(cause, _host.LastIgnoreReason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2", "a | 1", 0)]
    [InlineData("02", "a | 1 | got 2", 1)]
    public void Early_data_is_kept_only_inside_a_negotiated_window(string size, string ack, int completeCount)
    {
        Exchange($"s | 0 | f | {size}");
        Assert.Equal("a | 1", Exchange($"d | {Receiver.MaxWindow + 1} | z"));
        Assert.Equal(ack, Exchange("d | 2 | b"));
        Exchange("d | 1 | a");
        Assert.Equal(completeCount, _host.CompleteFiles.Count);
    }

    [Theory]
    [InlineData(0, "a | 1 | 1024")]
    [InlineData(1, "a | 2")]
    public void The_last_acknowledgment_waits_for_the_disk(int size, string ack)
    {
        Assert.NotEqual(ack, Exchange($"s | 0 | f | {size}"));
        Assert.Empty(Exchange("d | 1 | a"));
        Advance(10_000);
        Assert.Empty(Exchange("d | 1 | a"));
        Assert.Empty(Exchange($"s | 0 | f | {size}"));

        _receiver.OnStored(_now, Client);
        Assert.Equal(ack, DrainResponses());
    }

    [Fact]
    public void A_disk_error_is_never_acknowledged()
    {
        Exchange("s | 0 | f | 1");
        Exchange("d | 1 | a");
        _receiver.OnStoreFailed(Client);
        Assert.Empty(Exchange("d | 1 | a"));

        Exchange("s | 0 | g | 2");
        _host.IsDiskFull = true;
        Assert.Empty(Exchange("d | 1 | a"));
        Assert.Empty(_host.PartialFiles);
    }

    [Fact]
    public void An_idle_session_ends_after_three_seconds()
    {
        Exchange("s | 0 | f | 3");
        Advance(3000);
        Assert.Equal("a | 2", Exchange("d | 1 | a"));
        Advance(3000);
        Assert.Single(_host.PartialFiles);
        Advance(1);
        Assert.Empty(_host.PartialFiles);
        Assert.Empty(Exchange("d | 2 | b"));
    }

    [Fact]
    public void A_finished_session_remains_for_one_second()
    {
        Exchange("s | 0 | f | 1");
        Exchange("d | 1 | a");
        _receiver.OnStored(_now, Client);
        DrainResponses();

        Advance(1000);
        Assert.Equal("a | 2", Exchange("d | 1 | a"));
        Advance(1);
        Assert.Empty(Exchange("d | 1 | a"));
    }

    [Fact]
    public void A_different_start_message_replaces_the_session()
    {
        Exchange("s | 0 | f | 2");
        Exchange("d | 1 | a");
        Exchange("s | 0 | g | 2");
        Exchange("d | 1 | xy");
        Assert.Equal("xy", Content);
    }

    [Theory]
    [InlineData("")]
    [InlineData("..")]
    [InlineData("dir/")]
    [InlineData("dir\\..")]
    [InlineData(".bashrc")]
    [InlineData("/etc/passwd")]
    [InlineData("C:a.txt")]
    [InlineData("a\0b")]
    [InlineData("a\u001b[2Jb")]
    public void Hostile_names_are_rejected(string name)
    {
        Assert.Empty(Exchange($"s | 0 | {name} | 1"));
        Assert.Empty(_host.PartialFiles);
    }

    [Fact]
    public void Hostile_sizes_are_limited()
    {
        Assert.Empty(Exchange($"s | 0 | {new string('ж', 126)} | 1"));
        Assert.Empty(Exchange("s | 0 | f | 5001"));
        Exchange("s | 0 | f | 2");
        Exchange($"d | 1 | {new string('x', 1017)}");
        Exchange("d | 1 | abc");
        Assert.Equal("ab", Content);
    }

    [Fact]
    public void The_number_of_sessions_is_limited()
    {
        for (var port = 0; port <= Receiver.MaxSessions; port++)
        {
            _receiver.OnDatagram(_now, Client with { Port = port }, "s | 0 | f | 1"u8);
        }

        Assert.Equal(Receiver.MaxSessions, _host.PartialFiles.Count);
    }

    [Fact]
    public void A_flood_of_start_messages_neither_blocks_nor_ends_a_transfer()
    {
        Flood("10.0.0.1");
        Assert.Equal("a | 1 | 1024", Exchange("s | 0 | f | 2"));
        Exchange("d | 1 | a");
        Flood("10.0.0.2");
        Exchange("d | 2 | b");
        Assert.Equal("ab", Content);

        void Flood(string host)
        {
            for (var port = 0; port < Receiver.MaxSessions; port++)
            {
                Advance(1);
                _receiver.OnDatagram(_now, new ClientAddress(host, port), "s | 0 | f | 1"u8);
            }

            DrainResponses();
        }
    }

    private string Exchange(string datagram)
    {
        _receiver.OnDatagram(_now, Client, Encoding.UTF8.GetBytes(datagram));
        return DrainResponses();
    }

    private string DrainResponses() => string.Join('\n', _host.DrainSent().Select(MessageCodec.Describe));

    private void Advance(int milliseconds)
    {
        _now += TimeSpan.FromMilliseconds(milliseconds);
        _receiver.RemoveExpiredSessions(_now);
    }
}
