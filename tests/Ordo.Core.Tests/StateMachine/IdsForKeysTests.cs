using Ordo.Primitives;

namespace Ordo.StateMachine.Tests;

public sealed class IdsForKeysTests
{
    private readonly StateMachineDriver _driver = new();

    [Fact]
    public void Effect_equals_that_of_a_command_for_each_key()
    {
        var random = new SeededRandom(1);
        var separate = new StateMachineDriver();
        var create = new CreateSequenceCommand("a", StartId: 0, Step: 7, IdempotencyKeyRetentionMs: 5000);
        _driver.Apply(create);
        separate.Apply(create);
        for (var round = 0; round < 200; round++)
        {
            separate.ClusterTimeMs = _driver.ClusterTimeMs += random.Next(1000);
            var keys = Enumerable.Range(0, 1 + random.Next(64)).Select(_ => $"{random.Next(500)}").ToArray();
            if (random.NextBool(0.2))
            {
                _driver.State.ReplaceHistory(_driver.State.CopyHistory((_, _) => true));
            }

            var ids = Issue(keys);

            var nextId = ids.FirstId;
            foreach (var (index, key) in keys.Index())
            {
                var expected = separate.NextIds(key: key);
                Assert.Equal(expected.IsReplayed, (ids.IssuedKeys & (1UL << index)) == 0);
                Assert.Equal(expected.Ids, _driver.NextIds(key: key).Ids);
                if (!expected.IsReplayed)
                {
                    Assert.Equal(expected.Ids.FirstId, nextId);
                    nextId += ids.Step;
                }
            }

            var usage = _driver.State.Quotas.GetUsage(QuotaResource.Keys);
            Assert.Equal(separate.State.Quotas.GetUsage(QuotaResource.Keys), usage);
        }
    }

    [Fact]
    public void Sequence_that_cannot_serve_all_keys_issues_nothing()
    {
        Assert.Equal(0UL, Issue(["x", "y"], createIfMissing: false).IssuedKeys);
        Assert.Equal(0, _driver.State.Sequences.Count);

        _driver.Apply(new CreateSequenceCommand("a", StartId: long.MaxValue));

        Assert.Equal(0UL, Issue(["x", "y"]).IssuedKeys);
        Assert.Equal(long.MaxValue, _driver.NextIds(key: "y").Ids.FirstId);
    }

    [Fact]
    public void Keys_beyond_the_quota_get_no_ID()
    {
        _driver.NextIds(key: "first");
        _driver.LimitFreeBytes(QuotaResource.Keys, freeBytes: 0);

        Assert.Equal(0UL, Issue(["x", "y"]).IssuedKeys);
        Assert.Equal(1, _driver.GetSequence().LastId);
    }

    [Fact]
    public void Register_issues_no_plain_IDs()
    {
        _driver.Apply(new CreateRegisterCommand("a", "{id}", new PeriodRule(PeriodKind.None)));

        Assert.Equal(0UL, Issue(["x", "y"]).IssuedKeys);
    }

    private IdsForKeys Issue(string[] keys, bool createIfMissing = true) =>
        _driver.Apply(new NextIdsForKeysCommand("a", keys, createIfMissing)).GetPayload<IdsForKeys>();
}
