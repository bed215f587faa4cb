namespace Ordo.StateMachine.Tests;

public sealed class ValidationRulesTests
{
    [Theory]
    [InlineData("a")]
    [InlineData("invoices.2026:EU_west-1")]
    public void Accepts_valid_names(string name) => Assert.Null(SequenceRules.ValidateName(name));

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("a b")]
    [InlineData("a/b")]
    [InlineData("ä")]
    [InlineData("a\0")]
    [InlineData("a\n")]
    public void Rejects_invalid_names_and_states_the_rule(string? name) =>
        Assert.Equal(
            "A sequence name must be 1 to 200 characters out of A-Z a-z 0-9 . _ : -",
            SequenceRules.ValidateName(name)
        );

    [Fact]
    public void Rejects_an_empty_or_invalid_statement_about_used_numbers()
    {
        var tooMany = Enumerable.Repeat("1", SequenceRules.MaxUsedNumbersPerCommand + 1).ToArray();
        Command[] commands =
        [
            Resume.Unused(""),
            Resume.After("a"),
            Resume.After("a", "1", ""),
            Resume.After("a", tooMany),
            Resume.Omitted("a", skip: -1),
            new AdvanceSequenceCommand("a", ""),
            new AdvanceSequenceCommand("a", "1", "two\nlines"),
        ];

        Assert.All(commands, command => Assert.NotNull(command.Validate()));
        Assert.Null(Resume.After("a", tooMany[1..]).Validate());
    }

    [Fact]
    public void Rejects_a_batch_whose_messages_are_too_large_together()
    {
        var largest = new MessageContent(new byte[TopicRules.MaxMessageBytes]);

        Assert.Null(new PublishCommand("a", [largest]).Validate());
        Assert.Contains(
            "A batch must be at most",
            new PublishCommand("a", [largest, largest]).Validate(),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("!")]
    [InlineData("~")]
    [InlineData("0b7c2f0e-8a55-4a44-9d6f-2f1f4a9f8c11")]
    public void Accepts_valid_keys(string key) => Assert.Null(IdempotencyKeyRules.Validate(key));

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("a key")]
    [InlineData("a\u007F")]
    [InlineData("ключ")]
    public void Rejects_invalid_keys_and_states_the_rule(string? key) =>
        Assert.Equal(
            "An idempotency key must be 1 to 200 visible ASCII characters (! to ~, no space).",
            IdempotencyKeyRules.Validate(key)
        );

    [Fact]
    public void Names_and_keys_are_limited_to_200_characters()
    {
        Assert.Null(SequenceRules.ValidateName(new string('a', 200)));
        Assert.NotNull(SequenceRules.ValidateName(new string('a', 201)));
        Assert.Null(IdempotencyKeyRules.Validate(new string('k', 200)));
        Assert.NotNull(IdempotencyKeyRules.Validate(new string('k', 201)));
    }

    [Fact]
    public void Message_may_have_exactly_the_maximum_size()
    {
        Assert.Null(TopicRules.ValidateMessageSize(TopicRules.MaxMessageBytes));
        Assert.NotNull(TopicRules.ValidateMessageSize(TopicRules.MaxMessageBytes + 1));
    }

    [Fact]
    public void Numeric_arguments_are_accepted_only_within_their_limits()
    {
        Assert.All([1L, 100_000], count => Assert.Null(SequenceRules.ValidateIdCount(count)));
        Assert.All([0L, -1, 100_001, long.MaxValue], count =>
            Assert.Equal("A count must be 1 to 100000.", SequenceRules.ValidateIdCount(count))
        );
        Assert.All([0, long.MaxValue], start => Assert.Null(SequenceRules.ValidateStartId(start)));
        Assert.Equal("A start value must be 0 to 9223372036854775807.", SequenceRules.ValidateStartId(-1));
        Assert.All([1L, 1_000_000_000], step => Assert.Null(SequenceRules.ValidateStep(step)));
        Assert.All([0L, 1_000_000_001], step =>
            Assert.Equal("A step must be 1 to 1000000000.", SequenceRules.ValidateStep(step))
        );
        Assert.All([1000L, 30 * StateMachineDriver.DayMs], retentionMs =>
            Assert.Null(IdempotencyKeyRules.ValidateRetention(retentionMs))
        );
        Assert.All([999L, (30 * StateMachineDriver.DayMs) + 1], retentionMs =>
            Assert.NotNull(IdempotencyKeyRules.ValidateRetention(retentionMs))
        );
    }
}
