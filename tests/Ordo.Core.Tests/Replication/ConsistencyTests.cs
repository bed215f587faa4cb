using Ordo.Primitives;
using Ordo.StateMachine;
using Ordo.StateMachine.Tests;

namespace Ordo.Replication.Tests;

/// <summary>Tests durability and order with one fault at a time. The simulator combines them.</summary>
public sealed class ConsistencyTests
{
    private const int LongerThanAnElectionMs = 2000;

    private static readonly MemberId[] Members = [new(1), new(2), new(3)];
    private static readonly NextIdsCommand NextId = new("orders");

    private readonly ThreeMemberCluster _cluster = new();
    private readonly MemberId _firstLeader;
    private readonly MemberId[] _firstFollowers;

    public ConsistencyTests()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone && _cluster[_cluster.LeaderId].Raft.CommitIndex.Value > 0);
        _firstLeader = _cluster.LeaderId;
        _firstFollowers = [.. Members.Except([_firstLeader])];
    }

    [Fact]
    public void Command_on_the_disk_of_a_minority_is_neither_acknowledged_nor_visible_to_local_reads()
    {
        _cluster.MemberIdsWithStalledDisk.UnionWith(_firstFollowers);
        var committed = _cluster[_firstLeader].Raft.CommitIndex;

        var write = _cluster.SubmitCommand(_firstLeader, NextId);
        _cluster.RunFor(LongerThanAnElectionMs);
        var reads = Array.ConvertAll(Members, member => _cluster.SubmitRead(member, local: true));
        _cluster.RunUntil(() => reads.All(read => read.StatePositionAtRead is not null));

        Assert.All(Members, member => Assert.True(_cluster[member].Raft.LastIndex > committed));
        Assert.Null(write.Result);
        Assert.All(reads, read => Assert.Equal(0UL, read.StatePositionAtRead));
    }

    [Fact]
    public void Acknowledged_command_survives_a_power_loss_of_all_members_and_the_loss_of_the_leader()
    {
        _cluster.MemberIdsWithStalledDisk.Add(_firstFollowers[0]);
        Assert.Equal(1, _cluster.Execute(_firstLeader, NextId).Ids.FirstId);

        Array.ForEach(Members, _cluster.KillMemberWithPowerLoss);
        _cluster.MemberIdsWithStalledDisk.Clear();
        Array.ForEach(_firstFollowers, _cluster.StartMember);

        Assert.Equal(2, _cluster.Execute(_firstFollowers[0], NextId).Ids.FirstId);
    }

    [Fact]
    public void Members_apply_the_same_commands_in_the_same_order_across_a_leader_change()
    {
        // The isolated leader appends its own command first, and must later discard that entry.
        _cluster.IsolatedMemberIds.Add(_firstLeader);
        var writes = Array.ConvertAll(Members, member =>
            _cluster.SubmitCommand(member, NextId with { Count = member.Value })
        );
        _cluster.RunUntil(() => writes.Count(write => write.Result is not null) == 2);

        _cluster.IsolatedMemberIds.Clear();
        _cluster.RunFor(LongerThanAnElectionMs);

        var order = GetAppliedCounts(_firstLeader);
        Assert.Equal([1, 2, 3], order.Order());
        Assert.Equal(_firstLeader.Value, order[^1]);
        Assert.All(_firstFollowers, member => Assert.Equal(order, GetAppliedCounts(member)));

        List<int> GetAppliedCounts(MemberId member) =>
            [.. _cluster.EventsByMember[member].Delivered.OfType<IdsIssued>().Select(issued => issued.Count)];
    }

    [Theory]
    [InlineData("partition")]
    [InlineData("pause")]
    [InlineData("hanging disk")]
    public void Request_during_a_fault_of_the_leader_gets_the_next_ID(string fault)
    {
        Assert.Equal(1, _cluster.Execute(_firstLeader, NextId).Ids.FirstId);
        Action inject = fault switch
        {
            "partition" => () => _cluster.IsolatedMemberIds.Add(_firstLeader),
            "pause" => () => _cluster.PauseAllMembers(LongerThanAnElectionMs),
            _ => () => _cluster.MemberIdsWithStalledDisk.Add(_firstLeader),
        };

        inject();

        Assert.Equal([2, 3], _firstFollowers.Select(member => _cluster.Execute(member, NextId).Ids.FirstId));
    }

    [Fact]
    public void Command_that_failed_as_unavailable_is_never_applied()
    {
        var member = _firstFollowers[0];
        _cluster.IsolatedMemberIds.Add(member);
        _cluster.RunFor(LongerThanAnElectionMs);
        var write = _cluster.SubmitCommand(member, NextId, deadlineMs: 100);
        _cluster.RunUntil(() => write.Failure is not null);

        _cluster.IsolatedMemberIds.Clear();
        _cluster.RunFor(LongerThanAnElectionMs);

        Assert.Equal(FailureKind.Unavailable, write.Failure!.Value.Kind);
        Assert.Equal(1, _cluster.Execute(member, NextId).Ids.FirstId);
    }

    [Fact]
    public void One_conditional_tree_write_wins_and_every_later_write_sees_it()
    {
        _cluster.Execute(_firstLeader, new UpdateTreeCommand([new CreateNode("/a", null)], AclIdentity.Anyone));

        var writes = Array.ConvertAll(Members, member => _cluster.SubmitCommand(member, Update(version: 0)));
        _cluster.RunUntil(() => writes.All(write => write.Result is not null));

        Assert.Equal(
            [CommandStatus.Ok, CommandStatus.NodeVersionMismatch, CommandStatus.NodeVersionMismatch],
            writes.Select(write => write.Result!.Value.Status).Order()
        );
        Assert.All(Members, member =>
            Assert.Equal(CommandStatus.Ok, _cluster.Execute(member, Update(member.Value)).Status)
        );

        static UpdateTreeCommand Update(int version) => new([new SetNodeData("/a", null, version)], AclIdentity.Anyone);
    }
}
