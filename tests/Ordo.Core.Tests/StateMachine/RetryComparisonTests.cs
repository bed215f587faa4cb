namespace Ordo.StateMachine.Tests;

/// <summary>Tests the fields in which a retry may differ from the request that first used its key.</summary>
public sealed class RetryComparisonTests
{
    private readonly StateMachineDriver _driver = new(new OrdoState(TestModules.Unaudited, FeatureLevel.Initial));

    public RetryComparisonTests()
    {
        _driver.NextIds("tickets");
        Require(Publish(createIfMissing: true) with { IdempotencyKey = null });
    }

    [Theory]
    [InlineData(FeatureLevel.Initial, false)]
    [InlineData(FeatureLevel.Initial, true)]
    [InlineData(FeatureLevel.Second, false)]
    [InlineData(FeatureLevel.Second, true)]
    public void A_retry_may_differ_in_whether_its_target_must_exist(int levelOfKey, bool createIfMissing)
    {
        Require(new RaiseFeatureLevelCommand(levelOfKey));
        var next = new NextIdsCommand("tickets", Count: 2, createIfMissing, "k");
        var ids = _driver.Apply(next);
        var offsets = _driver.Apply(Publish(createIfMissing, baggage: "a=1"));
        Require(new RaiseFeatureLevelCommand(FeatureLevel.Second));

        AssertIsRetry(ids, next with { CreateIfMissing = !createIfMissing });
        AssertIsRetry(offsets, Publish(createIfMissing, baggage: "a=1"));
        AssertIsRetry(offsets, Publish(!createIfMissing, baggage: "a=1"));
        Require(next with { Count = 3 }, CommandStatus.IdempotencyKeyReused);
        Require(Publish(!createIfMissing, baggage: "a=1", data: 2), CommandStatus.IdempotencyKeyReused);
    }

    [Fact]
    public void A_retry_may_have_other_baggage()
    {
        Require(new RaiseFeatureLevelCommand(FeatureLevel.Second));
        var offsets = _driver.Apply(Publish(createIfMissing: true, baggage: "a=1"));

        AssertIsRetry(offsets, Publish(createIfMissing: true, baggage: "a=2"));
        AssertIsRetry(offsets, Publish(createIfMissing: false));
    }

    [Fact]
    public void At_feature_level_1_a_retry_must_repeat_these_fields()
    {
        Require(Publish(createIfMissing: true, baggage: "a=1"));

        Require(Publish(createIfMissing: false, baggage: "a=1"), CommandStatus.IdempotencyKeyReused);
        Require(Publish(createIfMissing: true, baggage: "a=2"), CommandStatus.IdempotencyKeyReused);
    }

    private static PublishCommand Publish(bool createIfMissing, string? baggage = null, byte data = 1)
    {
        var headers = baggage is null ? null : new Dictionary<string, string> { ["baggage"] = baggage };
        return new PublishCommand(
            "events",
            [new MessageContent(new[] { data }, Headers: headers)],
            createIfMissing,
            "k"
        );
    }

    private void Require(Command command, CommandStatus status = CommandStatus.Ok) =>
        Assert.Equal(status, _driver.Apply(command).Status);

    /// <summary>Also checks the lookup that serves a retry behind a stale fence, or while disk space is low.</summary>
    private void AssertIsRetry(CommandResult first, Command retry)
    {
        var replay = first with { Replay = ReplaySource.IdempotencyKey };
        Assert.Equal(CommandStatus.Ok, first.Status);
        Assert.Equal(replay, _driver.Apply(retry));
        Assert.Equal(replay, _driver.Apply(retry with { Fence = new CommandFence("lost", 1) }));
        Assert.True(_driver.State.TryFindStoredResult(sessionRequestId: null, retry, Principal.System, out var found));
        Assert.Equal(first, found);
    }
}
