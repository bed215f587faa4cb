namespace Ordo.StateMachine.Tests;

public sealed class MessageHeadersTests
{
    private readonly ReloadingDriver _driver = new();

    [Fact]
    public void Headers_survive_a_snapshot()
    {
        var publish = Publish(("b", "Zürich"), ("a", ""), ("traceparent", "1"));
        _driver.Require(publish);

        var stored = Assert.Single(_driver.State.Topics.ReadPage("t", default)!.Messages);
        Assert.Equal(publish.Messages[0].Headers!.ToDictionary(), stored.DecodeHeaders());
        Assert.Equal("data"u8, stored.Data.Span);
    }

    [Fact]
    public void The_size_limit_counts_UTF8_bytes_and_an_overhead_per_header()
    {
        var value = new string('ü', (MessageHeaders.MaxBytes / 2) - MessageHeaders.OverheadBytes - 1);

        _driver.Require(Publish(("a", value), ("b", "")));
        Assert.Contains("not 8193", Publish(("a", value), ("b", "x")).Validate(), StringComparison.Ordinal);
    }

    [Fact]
    public void Headers_count_against_the_size_of_a_batch()
    {
        var message = Publish(("a", new string('x', 8000))).Messages[0];

        _driver.Require(new PublishCommand("t", [.. Enumerable.Repeat(message, 125)]));
        Assert.NotNull(new PublishCommand("t", [.. Enumerable.Repeat(message, 126)]).Validate());
    }

    [Theory]
    [InlineData("")]
    [InlineData("a b")]
    [InlineData("ü")]
    [InlineData("ordo-dead-letter-topic")]
    [InlineData("ordo-dead-letter-other")]
    public void An_invalid_or_reserved_name_is_rejected(string name) => Assert.NotNull(Publish((name, "")).Validate());

    [Fact]
    public void A_retry_must_repeat_all_headers_except_the_trace_context()
    {
        _driver.Require(Publish(("a", "bc"), ("z", ""), ("traceparent", "1")));
        var retry = Publish(("z", ""), ("a", "bc"), ("traceparent", "2"), ("tracestate", "3"));

        Assert.True(_driver.Apply(retry).IsReplayed);
        Assert.True(_driver.State.TryFindStoredResult(sessionRequestId: null, retry, Principal.System, out _));
        Assert.True(_driver.Apply(Publish(("a", "bc"), ("z", ""))).IsReplayed);
        _driver.Require(Publish(("a", "other"), ("z", "")), CommandStatus.IdempotencyKeyReused);
        _driver.Require(Publish(("ab", "c"), ("z", "")), CommandStatus.IdempotencyKeyReused);
        _driver.Require(Publish(("a", "bc")), CommandStatus.IdempotencyKeyReused);
    }

    private static PublishCommand Publish(params (string Name, string Value)[] headers) =>
        new("t", [new MessageContent("data"u8.ToArray(), Headers: headers.ToDictionary())], IdempotencyKey: "k");
}
