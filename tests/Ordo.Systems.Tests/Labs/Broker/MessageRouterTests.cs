using Ordo.Systems.Labs.Broker.Core;

namespace Ordo.Systems.Tests.Labs.Broker;

/// <summary>Tests the broker's routing rules without sockets.</summary>
public sealed class MessageRouterTests
{
    private const string NoEnvelope = "reject It lacks the envelope of a request. Use a REQ socket.";
    private const string NotOneFrame = "reject It has several frames. Send only one.";
    private const string NotText = "reject It is empty or not valid UTF-8.";

    private readonly List<string> _recordedEffects = [];

    [Fact]
    public void Chat_line_goes_to_the_workers_and_to_all_clients()
    {
        SendClientMessage("c1 _ hello");
        AssertAndClearEffects(
            "client c1 _ ack",
            "console Received request: b'hello'",
            "workers hello",
            "clients hello"
        );
    }

    [Fact]
    public void Request_goes_to_workers_and_the_response_to_all_clients()
    {
        RecordEffects(
            MessageRouter.HandleClientMessage([
                [1],
                [],
                "isprime 7"u8.ToArray(),
            ])
        );
        AssertAndClearEffects(
            "client \u0001 _ ack",
            "console Received request: b'isprime 7'",
            "workers isprime 7",
            "console found keywords"
        );
        RecordEffects(MessageRouter.HandleWorkerMessage(["7 is prime"u8.ToArray()]));
        AssertAndClearEffects("console 7 is prime", "clients 7 is prime");
    }

    [Fact]
    public void Acknowledgment_echoes_the_correlation_id()
    {
        SendClientMessage("c1 0001 _ gcd");
        AssertAndClearEffects(
            "client c1 0001 _ ack",
            "console Received request: b'gcd'",
            "workers gcd",
            "console found keywords"
        );
    }

    [Theory]
    [InlineData("c1 _ _", "client c1 _ ack", "console Received request: b''", NotText)]
    [InlineData("c1 _ two frames", "client c1 _ ack", NotOneFrame)]
    [InlineData("c1 no way back", NoEnvelope)]
    [InlineData("c1 _", NoEnvelope)]
    [InlineData("c1", NoEnvelope)]
    [InlineData("c1 1 2 3 4 5 6 7 8 _ hello", NoEnvelope)]
    public void Malformed_messages_are_acknowledged_if_possible_but_not_forwarded(
        string message,
        params string[] effects
    )
    {
        SendClientMessage(message);
        AssertAndClearEffects(effects);
    }

    [Fact]
    public void Non_text_messages_are_not_published()
    {
        RecordEffects(
            MessageRouter.HandleClientMessage([
                [1],
                [],
                [0xff],
            ])
        );
        RecordEffects(
            MessageRouter.HandleClientMessage([
                [1],
                [],
                [.. "isprime "u8, 0xff],
            ])
        );
        RecordEffects(
            MessageRouter.HandleWorkerMessage([
                [0xff],
            ])
        );
        RecordEffects(
            MessageRouter.HandleWorkerMessage([
                [],
            ])
        );
        RecordEffects(MessageRouter.HandleWorkerMessage(BrokerMessageTextNotation.ParseFrames("two frames")));
        AssertAndClearEffects(
            "client \u0001 _ ack",
            "console Received request: b'\\xff'",
            NotText,
            "client \u0001 _ ack",
            "console Received request: b'isprime \\xff'",
            NotText,
            NotText,
            NotText,
            NotOneFrame
        );
    }

    [Fact]
    public void Console_output_has_control_characters_sanitized()
    {
        RecordEffects(MessageRouter.HandleWorkerMessage(["a\nb\u001b[2J"u8.ToArray()]));
        Assert.Equal("console a b\\u001b[2J", _recordedEffects[0]);
    }

    private void SendClientMessage(string message) =>
        RecordEffects(MessageRouter.HandleClientMessage(BrokerMessageTextNotation.ParseFrames(message)));

    private void RecordEffects(IEnumerable<BrokerEffect> effects) =>
        _recordedEffects.AddRange(effects.Select(BrokerMessageTextNotation.FormatEffect));

    private void AssertAndClearEffects(params string[] effects)
    {
        Assert.Equal(effects, _recordedEffects);
        _recordedEffects.Clear();
    }
}
