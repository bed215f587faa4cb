namespace Ordo.StateMachine.Tests;

public sealed class KeyTests
{
    private static readonly StateLimits Small = new() { MaxKeys = 5, KeysSweptPerCommand = 2 };

    private readonly Driver _driver = new();

    [Fact]
    public void The_same_request_under_the_same_key_gets_the_same_answer_and_takes_no_id()
    {
        var first = _driver.Next(count: 3, key: "k");
        _driver.Next();
        _driver.TimeMs += Driver.Hour;

        var again = _driver.Next(count: 3, key: "k");

        Assert.Equal((1, 3, false), (first.First, first.Last, first.Repeated));
        Assert.Equal(first with { KeyRepeated = true }, again);
        Assert.Equal(4, _driver.Sequence().Last);
    }

    [Fact]
    public void Another_request_under_the_same_key_is_refused()
    {
        var first = _driver.Next(count: 3, key: "k");
        var otherCount = _driver.Next(count: 4, key: "k");
        var otherCreate = _driver.Next(count: 3, create: false, key: "k");

        Assert.Equal((CommandStatus.KeyReused, first.KeyExpiresMs), (otherCount.Status, otherCount.KeyExpiresMs));
        Assert.Equal(CommandStatus.KeyReused, otherCreate.Status);
        Assert.Equal(3, _driver.Sequence().Last);
    }

    [Fact]
    public void A_key_counts_for_its_sequence_only()
    {
        _driver.Next("a", key: "k");
        Assert.Equal((1, false), (_driver.Next("b", key: "k").First, _driver.Next("c", key: "k").Repeated));
        Assert.Equal(3, _driver.State.KeyCount);
    }

    [Fact]
    public void A_key_is_kept_7_days_of_ordered_time_and_not_a_millisecond_less()
    {
        var expires = _driver.Next(key: "k").KeyExpiresMs;
        Assert.Equal(_driver.TimeMs + (7 * Driver.Day), expires);

        _driver.TimeMs = expires - 1;
        Assert.True(_driver.Next(key: "k").Repeated);
        Assert.True(_driver.State.Sequences.TryGetKey("a", "k", _driver.State.TimeMs, out _));

        _driver.TimeMs = expires;
        Assert.Equal((2, false), (_driver.Next(key: "k").First, _driver.Next().Repeated));
    }

    [Fact]
    public void A_sequence_may_keep_its_keys_for_another_time()
    {
        _driver.Apply(new CreateSequenceCommand("a", KeyRetentionMs: 1000));
        _driver.Next(key: "k");
        _driver.TimeMs += 999;
        Assert.True(_driver.Next(key: "k").Repeated);
        _driver.TimeMs += 1;
        Assert.False(_driver.Next(key: "k").Repeated);
    }

    [Fact]
    public void A_changed_retention_holds_for_the_keys_that_come_then()
    {
        var before = _driver.Next(key: "before").KeyExpiresMs;
        var set = _driver.Apply(new SetKeyRetentionCommand("a", 30 * Driver.Day));
        var after = _driver.Next(key: "after").KeyExpiresMs;

        Assert.Equal(
            (CommandStatus.Ok, 1, 1, 1, 30 * Driver.Day),
            (set.Status, set.Start, set.Step, set.Last, set.KeyRetentionMs)
        );
        Assert.Equal((_driver.TimeMs + (7 * Driver.Day), _driver.TimeMs + (30 * Driver.Day)), (before, after));
        Assert.Equal(30 * Driver.Day, _driver.Sequence().KeyRetentionMs);
        Assert.Equal(CommandStatus.NotFound, _driver.Apply(new SetKeyRetentionCommand("b", 1000)).Status);
    }

    [Fact]
    public void No_key_expires_before_one_that_came_earlier_however_short_keys_are_kept_now()
    {
        var before = _driver.Next(key: "before").KeyExpiresMs;
        _driver.Apply(new SetKeyRetentionCommand("a", 1000));
        _driver.TimeMs += 10;
        Assert.Equal(before, _driver.Next(key: "after").KeyExpiresMs);
        Assert.Equal(_driver.State.Hash, Images.Restore(_driver.State.Image()).Hash);

        _driver.TimeMs = before - 1;
        Assert.True(_driver.Next(key: "after").Repeated);
        _driver.TimeMs = before;
        Assert.Equal(before + 1000, _driver.Next(key: "later").KeyExpiresMs);
        Assert.Equal(1, _driver.State.KeyCount);
    }

    [Fact]
    public void What_a_key_got_can_be_read_until_it_expires()
    {
        _driver.Apply(new CreateSequenceCommand("a", Start: 10, Step: 5));
        var expires = _driver.Next(count: 3, key: "k").KeyExpiresMs;

        Assert.True(_driver.State.Sequences.TryGetKey("a", "k", _driver.State.TimeMs, out var info));
        Assert.Equal(new KeyInfo(10, 20, 5, expires), info);
        Assert.False(_driver.State.Sequences.TryGetKey("a", "other", _driver.State.TimeMs, out _));
        Assert.False(_driver.State.Sequences.TryGetKey("b", "k", _driver.State.TimeMs, out _));
        Assert.False(_driver.State.Sequences.TryGetKey("a", "no key", _driver.State.TimeMs, out _));

        _driver.TimeMs = expires;
        _driver.Next("b");
        Assert.False(_driver.State.Sequences.TryGetKey("a", "k", _driver.State.TimeMs, out _));
    }

    [Fact]
    public void Removing_a_sequence_removes_its_keys()
    {
        _driver.Next(key: "k");
        _driver.Next(key: "l");
        _driver.Next("b", key: "k");
        _driver.Apply(new RemoveSequenceCommand("a"));
        _driver.Apply(new CreateSequenceCommand("a"));

        Assert.Equal(1, _driver.State.KeyCount);
        Assert.Equal((1, false), (_driver.Next(key: "k").First, _driver.Next("c").Repeated));
    }

    [Fact]
    public void A_failed_request_does_not_use_its_key()
    {
        Assert.Equal(CommandStatus.NotFound, _driver.Next(create: false, key: "k").Status);
        _driver.Apply(new CreateSequenceCommand("a", Start: long.MaxValue));
        Assert.Equal(CommandStatus.Exhausted, _driver.Next(count: 2, key: "k").Status);
        Assert.Equal(0, _driver.State.KeyCount);
        Assert.Equal((long.MaxValue, false), (_driver.Next(key: "k").First, _driver.Next(key: "l").Repeated));
    }

    [Fact]
    public void A_full_table_refuses_new_keys_and_keeps_the_old_ones()
    {
        var driver = Full();
        Assert.Equal(CommandStatus.KeysFull, driver.Next(key: "new").Status);
        Assert.Equal(CommandStatus.KeysFull, driver.Next("b", key: "new").Status);
        Assert.False(driver.State.Sequences.TryGet("b", out _));
        Assert.Equal(CommandStatus.NotFound, driver.Next("b", create: false, key: "new").Status);
        Assert.True(driver.Next(key: "k0").Repeated);
        Assert.Equal(CommandStatus.Ok, driver.Next().Status);
    }

    [Fact]
    public void A_full_table_takes_keys_again_as_soon_as_one_has_expired()
    {
        var driver = Full();
        driver.TimeMs += 7 * Driver.Day;
        Assert.Equal(CommandStatus.Ok, driver.Next(key: "new").Status);
    }

    [Fact]
    public void Expired_keys_go_a_few_per_command_and_an_expired_one_is_free_before_it_is_gone()
    {
        var driver = Full();
        driver.TimeMs += 7 * Driver.Day;

        Assert.False(driver.Next(key: "k4").Repeated);
        Assert.Equal(5 - 2 + 1, driver.State.KeyCount);
        Assert.False(driver.State.Sequences.TryGetKey("a", "k3", driver.State.TimeMs, out _));

        driver.Next();
        driver.Next();
        Assert.Equal(1, driver.State.KeyCount);
        Assert.True(driver.Next(key: "k4").Repeated);
    }

    private static Driver Full()
    {
        var driver = new Driver(Small);
        for (var i = 0; i < Small.MaxKeys; i++)
        {
            driver.Next(key: "k" + i);
        }

        return driver;
    }
}
