using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests members whose committed entries need more work than one step allows.</summary>
public sealed class MemberStepBudgetTests
{
    private readonly ThreeMemberCluster _cluster = new();

    public MemberStepBudgetTests() => _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);

    private Member Leader => _cluster[_cluster.LeaderId];

    [Fact]
    public void Small_commands_on_large_nodes_are_spread_over_several_steps()
    {
        var paths = Enumerable.Range(0, 15).Select(i => $"/{i}").ToList();
        foreach (var path in paths)
        {
            var creation = Submit(new CreateNode(path, new byte[TreeRules.MaxDataBytes]));
            _cluster.RunUntil(() => creation.Result is not null);
        }

        var changes = paths.ConvertAll(path => Submit(new DeleteNode(path)));

        _cluster.RunUntil(() => changes[0].Result is not null);

        Assert.Equal(Leader.LogBackend.Status.LastIndex, Leader.LogBackend.Status.CommitIndex);
        Assert.Null(changes[^1].Result);
        _cluster.RunUntil(() => changes[^1].Result is { Status: CommandStatus.Ok });
    }

    [Fact]
    public void Only_linearizable_reads_wait_for_a_paused_transaction()
    {
        var transaction = Submit([.. Enumerable.Repeat(new CheckNode("/"), TreeRules.MaxOperations)]);
        _cluster.RunUntil(() => Leader.State.WorkDone >= MemberOptions.DefaultMaxWorkPerStep);
        var position = Leader.State.Position;

        var local = _cluster.SubmitRead(_cluster.LeaderId, local: true);
        var linearizable = _cluster.SubmitRead(_cluster.LeaderId, local: false);
        _cluster.RunUntil(() => linearizable.StatePositionAtRead is not null);

        Assert.Equal(CommandStatus.Ok, transaction.Result?.Status);
        Assert.Equal(position, local.StatePositionAtRead);
        Assert.Equal(position + 1, linearizable.StatePositionAtRead);
    }

    private ResultRecordingCallback Submit(params TreeOperation[] operations) =>
        _cluster.SubmitCommand(_cluster.LeaderId, new UpdateTreeCommand(operations, AclIdentity.Anyone));
}
