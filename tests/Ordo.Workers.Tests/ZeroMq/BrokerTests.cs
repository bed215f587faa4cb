using Ordo.Workers.Core.Broker;

namespace Ordo.Workers.Tests.ZeroMq;

/// <summary>What the broker does with each message, without sockets.</summary>
public sealed class BrokerTests
{
    private readonly Broker _broker = new(echoesAll: false);
    private readonly List<string> _done = [];

    [Fact]
    public void A_line_is_acknowledged_and_shown_to_all_clients()
    {
        FromClient("c1 _ hello");
        Expect("client c1 _ ack", "console Received request: b'hello'", "clients hello");
    }

    [Fact]
    public void A_request_goes_to_the_workers_and_an_answer_to_all_clients()
    {
        Take(
            _broker.FromClient([
                [1],
                [],
                "isprime 7"u8.ToArray(),
            ])
        );
        Expect(
            "client \u0001 _ ack",
            "console Received request: b'isprime 7'",
            "console found keywords",
            "workers isprime 7"
        );
        Take(Broker.FromPublisher(["7 is prime"u8.ToArray()]));
        Expect("console 7 is prime", "clients 7 is prime");
    }

    [Fact]
    public void A_number_before_the_empty_frame_comes_back_with_the_acknowledgement()
    {
        FromClient("c1 0001 _ gcd");
        Expect("client c1 0001 _ ack", "console Received request: b'gcd'", "console found keywords", "workers gcd");
    }

    [Fact]
    public void Requests_are_shown_to_the_clients_when_all_is_echoed()
    {
        var broker = new Broker(echoesAll: true);
        Take(broker.FromClient(Said.Frames("c1 _ isprime")));
        Expect(
            "client c1 _ ack",
            "console Received request: b'isprime'",
            "clients isprime",
            "console found keywords",
            "workers isprime"
        );
    }

    [Theory]
    [InlineData("c1 _ _", "client c1 _ ack", "console Received request: b''")]
    [InlineData("c1 _ two frames", "client c1 _ ack")]
    [InlineData("c1 no way back")]
    [InlineData("c1 _")]
    [InlineData("c1")]
    [InlineData("c1 1 2 3 4 5 6 7 8 _ hello")]
    public void Odd_messages_are_acknowledged_where_that_is_possible_and_nothing_more(
        string message,
        params string[] effects
    )
    {
        FromClient(message);
        Expect(effects);
    }

    [Fact]
    public void What_is_no_text_is_shown_to_nobody()
    {
        Take(
            _broker.FromClient([
                [1],
                [],
                [0xff],
            ])
        );
        Take(
            _broker.FromClient([
                [1],
                [],
                [.. "isprime "u8, 0xff],
            ])
        );
        Take(
            Broker.FromPublisher([
                [0xff],
            ])
        );
        Take(
            Broker.FromPublisher([
                [],
            ])
        );
        Take(Broker.FromPublisher(Said.Frames("two frames")));
        Expect(
            "client \u0001 _ ack",
            "console Received request: b'\\xff'",
            "client \u0001 _ ack",
            "console Received request: b'isprime \\xff'"
        );
    }

    [Fact]
    public void A_text_cannot_write_elsewhere_on_the_console()
    {
        Take(Broker.FromPublisher(["a\nb\u001b[2J"u8.ToArray()]));
        Assert.Equal("console a b\\u001b[2J", _done[0]);
    }

    private void FromClient(string message) => Take(_broker.FromClient(Said.Frames(message)));

    private void Take(IEnumerable<BrokerEffect> effects) => _done.AddRange(effects.Select(Said.Text));

    private void Expect(params string[] effects)
    {
        Assert.Equal(effects, _done);
        _done.Clear();
    }
}
