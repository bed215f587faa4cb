using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

/// <summary>Tests that a request which could yield a wrong or repeated number is rejected.</summary>
public sealed class NumberingRulesTests
{
    private static readonly DateOnly Date = new(2026, 5, 1);
    private static readonly IssueNumbersCommand Issue = new("name", Date);
    private static readonly CreateRegisterCommand Yearly = new("name", "{yyyy}-{id}", new PeriodRule(PeriodKind.Year));

    private readonly ReloadingDriver _driver = new();

    [Fact]
    public void Each_argument_is_validated()
    {
        Command[] invalid =
        [
            new NextIdsCommand("a b"),
            new NextIdsCommand("a", Count: 0),
            new NextIdsCommand("a", IdempotencyKey: "a b"),
            NextGroupTests.ForKeys("a b", "k", "l"),
            new AdvanceSequenceCommand("a b", "1"),
            new SetKeyRetentionCommand("a b", IdempotencyKeyRules.MinRetentionMs),
            Issue with
            {
                RegisterName = "a b",
            },
            Issue with
            {
                DocumentDate = PeriodRule.MinDocumentDate.AddDays(-1),
            },
            Issue with
            {
                DocumentDate = PeriodRule.MaxDocumentDate.AddDays(1),
            },
            Issue with
            {
                Count = 0,
            },
            Issue with
            {
                Count = RegisterCommand.MaxNumbersPerCommand + 1,
            },
            Issue with
            {
                IdempotencyKey = "a b",
            },
            Issue with
            {
                Reference = " ",
            },
            Issue with
            {
                Series = "a/b",
            },
            Issue with
            {
                Series = new string('a', SeriesRules.MaxLength + 1),
            },
            Yearly with
            {
                FormatPattern = "{yyyy}\t{id}",
            },
            Yearly with
            {
                FormatPattern = "{yyyy}\uD800{id}",
            },
            Yearly with
            {
                MaxLength = 6,
                StartIdsByPeriodName = new Dictionary<string, long> { ["2026"] = 10 },
            },
            new ChangeFormatCommand("a b", "{id}"),
            new ChangeFormatCommand("a", "{yyyy}"),
            new VoidNumberCommand("a b", "1", "unused"),
            new VoidNumberCommand("a", "", "unused"),
            new VoidNumberCommand("a", "1", ""),
            new ClosePeriodCommand("a b", "2026"),
            new ClosePeriodCommand("a", ""),
            new TrimRegisterCommand("a b", "2026"),
            new TrimRegisterCommand("a", ""),
        ];

        Assert.All(invalid, command => Assert.NotNull(command.Validate()));
    }

    [Theory]
    [InlineData("name")]
    [InlineData("order")]
    public void Encoded_request_with_an_invalid_name_or_key_is_rejected(string text)
    {
        Command[] requests = [NextGroupTests.ForKeys("name", "k", "order"), Issue with { IdempotencyKey = "order" }];
        foreach (var request in requests)
        {
            var bytes = new StateMachineDriver().EncodeCommand(new Origin(new MemberId(1), 1, 1), request);
            Assert.True(CommandCodec.TryRead(bytes, out _));

            bytes[bytes.AsSpan().IndexOf(System.Text.Encoding.ASCII.GetBytes(text))] = (byte)' ';

            Assert.False(CommandCodec.TryRead(bytes, out _));
        }
    }

    [Fact]
    public void Series_must_fit_the_format_and_differ_from_others_by_more_than_case()
    {
        _driver.Require(Yearly);
        _driver.Require(Yearly with { RegisterName = "shops", FormatPattern = "{series}-{yyyy}-{id}" });
        _driver.Require(Issue with { RegisterName = "shops", Series = "A" });

        _driver.Require(Issue with { Series = "A" }, CommandStatus.SeriesNotAllowed);
        _driver.Require(Issue with { RegisterName = "shops" }, CommandStatus.SeriesRequired);
        _driver.Require(Issue with { RegisterName = "shops", Series = "a" }, CommandStatus.SeriesConflict);
        _driver.Require(new ChangeFormatCommand("shops", "{yyyy}/{id}"), CommandStatus.SeriesRequired);
    }

    [Fact]
    public void New_format_must_not_be_able_to_repeat_a_number_of_the_old_one()
    {
        _driver.Require(Yearly);
        _driver.Require(Issue);

        // 2026-2027 would be both number 2027 of 2026 and number 2026 of 2027.
        _driver.Require(new ChangeFormatCommand("name", "{id}-{yyyy}"), CommandStatus.FormatConflict);
        _driver.Require(new ChangeFormatCommand("name", "{id}/{yyyy}"));
        _driver.Require(Yearly);
    }

    [Fact]
    public void New_format_is_compared_with_all_earlier_formats()
    {
        _driver.Require(Yearly);
        _driver.Require(Issue);
        _driver.Require(new ChangeFormatCommand("name", "R{yyyy}/{id}"));
        _driver.Require(Issue with { DocumentDate = Date.AddYears(1) });

        _driver.Require(new ChangeFormatCommand("name", "{id}-{yyyy}"), CommandStatus.FormatConflict);
    }

    [Fact]
    public void Longest_ID_is_printed_in_full()
    {
        _driver.Require(Yearly with { StartId = long.MaxValue - 1 });

        Assert.Equal("2026-9223372036854775806", _driver.Next("name", Date));
        Assert.Equal(long.MaxValue - 1, Assert.Single(_driver.State.Sequences.EnumerateAfter("")).LastId);
    }

    [Fact]
    public void Register_without_periods_keeps_its_format_after_its_first_number()
    {
        _driver.Require(new CreateRegisterCommand("name", "A{id}", new PeriodRule(PeriodKind.None)));
        _driver.Require(new ChangeFormatCommand("name", "B{id}"));
        Assert.Equal("B1", _driver.Next("name", Date));

        _driver.Require(new ChangeFormatCommand("name", "C{id}"), CommandStatus.FormatImmutable);
    }
}
