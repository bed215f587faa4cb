namespace Ordo.StateMachine.Tests;

/// <summary>Tests that results do not depend on whether an item is in memory, in the store, or in both.</summary>
public sealed class HistoryLayerTests
{
    private static readonly DateOnly Day = new(2026, 5, 1);

    private readonly StateMachineDriver _driver = new();

    public HistoryLayerTests() =>
        _driver.Apply(new CreateRegisterCommand("r", "{yy}{MM}{dd}-{id}", new PeriodRule(PeriodKind.Day)));

    private OrdoState State => _driver.State;

    [Fact]
    public void Compaction_keeps_a_key_until_it_expires()
    {
        var expiresAtMs = _driver.NextIds(key: "k").Ids.KeyRetentionEndsAtMs;
        _driver.ClusterTimeMs = expiresAtMs - 1;
        _driver.NextIds();

        State.CompactHistory();

        Assert.True(_driver.NextIds(key: "k").IsReplayed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Trim_frees_the_keys_of_its_period_but_not_those_of_the_next_day(bool compacts)
    {
        var nextDay = Day.AddDays(1);
        Issue(Day, "trimmed");
        Issue(nextDay, "kept");
        _driver.ClusterTimeMs += IdempotencyKeyRules.DefaultRetentionMs;
        _driver.CloseAndTrim("r", "2026-05-01");
        if (compacts)
        {
            State.CompactHistory();
        }

        Assert.Equal((1, 2), (Issue(nextDay, "kept").Ids.FirstId, Issue(nextDay, "trimmed").Ids.FirstId));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Register_is_complete_while_its_items_are_in_memory_in_the_store_or_in_both(bool isDescending)
    {
        Assert.All([Day, Day, Day, Day.AddDays(1)], date => Issue(date, key: null));
        _driver.Apply(new VoidNumberCommand("r", "260501-3", "stored"));
        State.FreezeHistory();
        State.History.AttachStore(State.CopyHistory((_, _) => true));
        _driver.Apply(new VoidNumberCommand("r", "260501-1", "recent"));

        var numbers = RegisterTests.ReadAllNumbers(State, "r", new() { IsDescending = isDescending });

        Assert.Equal(
            ["260501-1 recent", "260501-2 ", "260501-3 stored", "260502-1 "],
            numbers.Select(number => $"{number.FormattedNumber} {number.VoidReason}").Order(StringComparer.Ordinal)
        );
        var keys = State.History.Reader.ReadAll(HistoryTable.Records).Select(item => item.Key).ToList();
        Assert.Equal(keys.OrderBy(key => (key.Scope, key.Partition, key.Offset)), keys);
        State.VerifyHistory();
    }

    [Fact]
    public void History_stays_verifiable_after_large_messages_are_deleted()
    {
        var publish = new PublishCommand("deleted", [new MessageContent(new byte[300_000])]);
        _driver.Apply(publish);
        _driver.Apply(publish with { TopicName = "kept" });
        _driver.Apply(new DeleteTopicCommand("deleted"));

        State.CompactHistory();

        State.VerifyHistory();
        Assert.Single(State.History.Reader.ReadAll(HistoryTable.Messages));
    }

    [Fact]
    public void Key_is_stored_under_128_bits_of_its_SHA_256_hash()
    {
        // Another mapping would lose every stored key in an upgrade. The hash of "abc" is the example of FIPS 180.
        _driver.NextIds(key: "abc");

        var key = Assert.Single(State.History.Reader.ReadAll(HistoryTable.ExpiringKeys)).Key;

        Assert.Equal((0x2322AE5DDE404141UL, 0xEACF018FBF1678BAUL), (key.Partition, key.Offset));
    }

    private CommandResult Issue(DateOnly date, string? key) =>
        _driver.Apply(new IssueNumbersCommand("r", date, IdempotencyKey: key));
}
