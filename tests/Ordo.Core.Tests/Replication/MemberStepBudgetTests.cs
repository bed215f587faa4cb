using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests members whose committed entries need more work than one step allows.</summary>
public sealed class MemberStepBudgetTests
{
    private readonly ThreeMemberCluster _cluster = new();

    public MemberStepBudgetTests() => _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);

    private Member Leader => _cluster[_cluster.LeaderId];

    [Fact]
    public void Step_applies_only_one_of_the_largest_transactions()
    {
        var writes = Enumerable.Repeat(new SetNodeData("/", new byte[100]), TreeRules.MaxOperations);
        var transaction = new UpdateTreeCommand([.. writes], AclIdentity.Anyone);
        var callbacks = Enumerable
            .Range(0, 9)
            .Select(i => _cluster.SubmitCommand(new MemberId(1 + (i % 3)), transaction))
            .ToList();
        var position = Leader.State.Position;

        _cluster.RunUntil(() =>
        {
            Assert.InRange(Leader.State.Position, position, position + 1);
            position = Leader.State.Position;
            return callbacks.TrueForAll(callback => callback.Result is { Status: CommandStatus.Ok });
        });
    }

    [Fact]
    public void Renewal_overtakes_floods_of_the_largest_transactions_on_all_members()
    {
        var checks = Enumerable.Repeat(new CheckNode("/"), TreeRules.MaxOperations);
        var transaction = new UpdateTreeCommand([.. checks], AclIdentity.Anyone);
        var flood = Enumerable
            .Range(0, 60)
            .Select(i => _cluster.SubmitCommand(new MemberId(1 + (i % 3)), transaction))
            .ToList();
        _cluster.RunUntil(() => flood[0].Result is not null);

        _cluster.Execute(_cluster.FirstFollowerId, new RenewLeasesCommand([1]));

        Assert.InRange(flood.Count(callback => callback.Result is not null), 1, 9);
    }
}
