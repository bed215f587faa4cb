namespace Ordo.StateMachine.Tests;

public sealed class IdempotencyKeyTests
{
    private readonly StateMachineDriver _driver = new();

    [Fact]
    public void Retry_with_the_same_key_returns_the_stored_result()
    {
        var first = _driver.NextIds(count: 3, key: "k");
        _driver.NextIds();
        _driver.ClusterTimeMs += StateMachineDriver.HourMs;

        var retry = _driver.NextIds(count: 3, key: "k");

        Assert.Equal((1, 3, false), (first.Ids.FirstId, first.Ids.LastId, first.IsReplayed));
        Assert.Equal(first with { Replay = ReplaySource.IdempotencyKey }, retry);
        Assert.Equal(4, _driver.GetSequence().LastId);
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(IdempotencyKeyRules.MaxLength, true)]
    [InlineData(IdempotencyKeyRules.MaxLength + 1, false)]
    public void Length_of_an_encoded_key_is_checked(int length, bool isValid) =>
        Assert.Equal(isValid, IdempotencyKeyRules.IsValid([.. Enumerable.Repeat((byte)'k', length)]));

    [Fact]
    public void Rejects_a_different_request_with_the_same_key()
    {
        var first = _driver.NextIds(count: 3, key: "k");
        var otherCount = _driver.NextIds(count: 4, key: "k");

        Assert.Equal(
            (CommandStatus.IdempotencyKeyReused, first.Ids.KeyRetentionEndsAtMs),
            (otherCount.Status, otherCount.GetPayload<ReusedIdempotencyKey>().ExpiresAtMs)
        );
        Assert.Equal(3, _driver.GetSequence().LastId);
    }

    [Fact]
    public void Key_is_scoped_to_its_sequence()
    {
        _driver.NextIds("a", key: "k");
        var fresh = _driver.NextIds("b", key: "k");
        Assert.Equal((1, false), (fresh.Ids.FirstId, fresh.IsReplayed));
        Assert.Equal(2, _driver.State.HistoryCounts.ExpiringKeys);
    }

    [Fact]
    public void Key_expires_after_exactly_7_days_of_cluster_time()
    {
        var expiresAtMs = _driver.NextIds(key: "k").Ids.KeyRetentionEndsAtMs;
        Assert.Equal(_driver.ClusterTimeMs + (7 * StateMachineDriver.DayMs), expiresAtMs);

        _driver.ClusterTimeMs = expiresAtMs - 1;
        Assert.True(_driver.NextIds(key: "k").IsReplayed);
        Assert.True(_driver.State.Sequences.TryGetIdempotencyKeyInfo("a", "k", _driver.State.ClusterTimeMs, out _));

        _driver.ClusterTimeMs = expiresAtMs;
        var fresh = _driver.NextIds(key: "k");
        Assert.Equal((2, false), (fresh.Ids.FirstId, fresh.IsReplayed));
    }

    [Fact]
    public void Sequence_can_set_its_own_key_retention()
    {
        _driver.Apply(new CreateSequenceCommand("a", IdempotencyKeyRetentionMs: 1000));
        _driver.NextIds(key: "k");
        _driver.ClusterTimeMs += 999;
        Assert.True(_driver.NextIds(key: "k").IsReplayed);
        _driver.ClusterTimeMs += 1;
        Assert.False(_driver.NextIds(key: "k").IsReplayed);
    }

    [Fact]
    public void Changed_retention_applies_only_to_new_keys()
    {
        var earlierExpiryMs = _driver.NextIds(key: "before").Ids.KeyRetentionEndsAtMs;
        var result = _driver.Apply(new SetKeyRetentionCommand("a", 30 * StateMachineDriver.DayMs));
        var laterExpiryMs = _driver.NextIds(key: "after").Ids.KeyRetentionEndsAtMs;

        Assert.Equal(
            (CommandStatus.Ok, 1, 1, 1, 30 * StateMachineDriver.DayMs),
            (
                result.Status,
                result.Settings.StartId,
                result.Settings.Step,
                result.Settings.LastId,
                result.Settings.KeyRetentionMs
            )
        );
        Assert.Equal(
            (
                _driver.ClusterTimeMs + (7 * StateMachineDriver.DayMs),
                _driver.ClusterTimeMs + (30 * StateMachineDriver.DayMs)
            ),
            (earlierExpiryMs, laterExpiryMs)
        );
        Assert.Equal(30 * StateMachineDriver.DayMs, _driver.GetSequence().IdempotencyKeyRetentionMs);
        Assert.Equal(CommandStatus.SequenceNotFound, _driver.Apply(new SetKeyRetentionCommand("b", 1000)).Status);
    }

    [Fact]
    public void Key_expires_on_time_behind_a_key_with_a_slightly_longer_retention()
    {
        _driver.Apply(new CreateSequenceCommand("a", IdempotencyKeyRetentionMs: 2000));
        _driver.NextIds(key: "before");
        _driver.Apply(new SetKeyRetentionCommand("a", 1500));
        _driver.NextIds(key: "after");
        _driver.ClusterTimeMs += 1500;

        Assert.Equal(3, _driver.NextIds(key: "after").Ids.FirstId);
        Assert.Equal(3, _driver.Restart().NextIds(key: "after").Ids.FirstId);
        Assert.True(_driver.NextIds(key: "before").IsReplayed);
    }

    [Fact]
    public void Result_of_a_key_can_be_read_until_it_expires()
    {
        _driver.Apply(new CreateSequenceCommand("a", StartId: 10, Step: 5));
        var expiresAtMs = _driver.NextIds(count: 3, key: "k").Ids.KeyRetentionEndsAtMs;

        Assert.True(
            _driver.State.Sequences.TryGetIdempotencyKeyInfo("a", "k", _driver.State.ClusterTimeMs, out var info)
        );
        Assert.Equal(new IdempotencyKeyInfo(10, 20, 5, expiresAtMs), info);
        Assert.False(
            _driver.State.Sequences.TryGetIdempotencyKeyInfo("a", "other", _driver.State.ClusterTimeMs, out _)
        );
        Assert.False(_driver.State.Sequences.TryGetIdempotencyKeyInfo("b", "k", _driver.State.ClusterTimeMs, out _));
        Assert.False(
            _driver.State.Sequences.TryGetIdempotencyKeyInfo("a", "no key", _driver.State.ClusterTimeMs, out _)
        );

        _driver.ClusterTimeMs = expiresAtMs;
        _driver.NextIds("b");
        Assert.False(_driver.State.Sequences.TryGetIdempotencyKeyInfo("a", "k", _driver.State.ClusterTimeMs, out _));
    }

    [Fact]
    public void Removing_a_sequence_removes_its_keys()
    {
        _driver.NextIds(key: "k");
        _driver.NextIds(key: "l");
        _driver.NextIds("b", key: "k");
        _driver.Apply(new DeleteSequenceCommand("a"));
        _driver.Apply(new CreateSequenceCommand("a", StartId: 3));

        Assert.Equal(1, _driver.State.HistoryCounts.ExpiringKeys);
        var fresh = _driver.NextIds(key: "k");
        Assert.Equal((3, false), (fresh.Ids.FirstId, fresh.IsReplayed));
    }

    [Fact]
    public void Failed_request_does_not_consume_its_key()
    {
        Assert.Equal(CommandStatus.SequenceNotFound, _driver.NextIds(create: false, key: "k").Status);
        _driver.Apply(new CreateSequenceCommand("a", StartId: long.MaxValue));
        Assert.Equal(CommandStatus.SequenceExhausted, _driver.NextIds(count: 2, key: "k").Status);
        Assert.Equal(0, _driver.State.HistoryCounts.ExpiringKeys);
        var fresh = _driver.NextIds(key: "k");
        Assert.Equal((long.MaxValue, false), (fresh.Ids.FirstId, fresh.IsReplayed));
    }

    [Fact]
    public void Full_table_rejects_new_keys_and_keeps_existing_ones()
    {
        var driver = CreateDriverWithFullKeyTable();
        Assert.Equal(QuotaResource.Keys, driver.NextIds(key: "new").ExhaustedResource);
        Assert.Equal(QuotaResource.Keys, driver.NextIds("b", key: "new").ExhaustedResource);
        Assert.False(driver.State.Sequences.TryGet("b", out _));
        Assert.Equal(CommandStatus.SequenceNotFound, driver.NextIds("b", create: false, key: "new").Status);
        Assert.True(driver.NextIds(key: "k0").IsReplayed);
        Assert.Equal(CommandStatus.Ok, driver.NextIds().Status);
    }

    [Fact]
    public void Full_table_accepts_new_keys_once_a_key_expires()
    {
        var driver = CreateDriverWithFullKeyTable();
        driver.ClusterTimeMs += 8 * StateMachineDriver.DayMs;
        Assert.Equal(CommandStatus.Ok, driver.NextIds(key: "new").Status);
    }

    [Fact]
    public void Expired_keys_are_swept_incrementally_but_reusable_at_once()
    {
        var driver = new StateMachineDriver(new StateLimits { MaxKeyBucketsExpiredPerCommand = 1 });
        Array.ForEach(["a", "b", "c"], name => driver.NextIds(name, key: "k"));
        driver.ClusterTimeMs += 8 * StateMachineDriver.DayMs;

        Assert.False(driver.NextIds("c", key: "k").IsReplayed);
        Assert.Equal(3 - 1 + 1, driver.State.HistoryCounts.ExpiringKeys);
        driver.NextIds();
        driver.NextIds();
        Assert.Equal(1, driver.State.HistoryCounts.ExpiringKeys);
        Assert.Equal(2, driver.NextIds("c", key: "k").Ids.FirstId);
    }

    [Fact]
    public void Raising_the_retention_revives_no_key()
    {
        _driver.ClusterTimeMs = _driver.NextIds(key: "k").Ids.KeyRetentionEndsAtMs;
        _driver.Apply(new SetKeyRetentionCommand("a", IdempotencyKeyRules.MaxRetentionMs));

        Assert.False(_driver.NextIds(key: "k").IsReplayed);
    }

    private static StateMachineDriver CreateDriverWithFullKeyTable()
    {
        var driver = new StateMachineDriver();
        driver.NextIds(key: "k0");
        driver.SetDiskBudget(driver.State.Quotas.Disk.UsedBytes + IdempotencyKeyStore.UsagePerKey.DiskBytes);
        return driver;
    }
}
