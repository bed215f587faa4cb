using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication.Tests;

/// <summary>Tests when members hold back costly commands. All durations are simulated milliseconds.</summary>
public sealed class CommandPacingTests
{
    private const int PromptMs = 100;

    private static readonly UpdateTreeCommand Heavy = UpdateTree(new SetNodeData("/large", new byte[120_000]));
    private static readonly UpdateTreeCommand Oversized = UpdateTree(new CheckNode("/"), TreeRules.MaxOperations);
    private static readonly UpdateTreeCommand SlightlyOversized = UpdateTree(new CheckNode("/"), count: 1_500);
    private static readonly NextIdsCommand NextId = new("ids");

    private readonly ThreeMemberCluster _cluster = new();

    public CommandPacingTests()
    {
        _cluster.RunUntil(() => !_cluster.LeaderId.IsNone);
        Measure(UpdateTree(new CreateNode("/large", new byte[120_000])));
    }

    [Fact]
    public void Members_take_turns_with_oversized_commands()
    {
        var pending = Enumerable
            .Range(0, 9)
            .Select(i => new MemberId(1 + (i % 3)))
            .Select(id => (Member: id, Callback: _cluster.SubmitCommand(id, Oversized)))
            .ToList();

        // The cluster is idle, so no member's first command waits.
        _cluster.RunUntil(() => pending.Take(3).All(command => command.Callback.Result is not null), PromptMs);
        pending.RemoveRange(0, 3);
        var leader = _cluster[_cluster.LeaderId];
        _cluster.RunUntil(() =>
        {
            Assert.InRange(leader.LogBackend.Status.LastIndex - leader.AppliedIndex, 0, 1);
            return pending.Count(command => command.Callback.Result is not null) == 3;
        });

        Assert.Distinct(pending.Where(command => command.Callback.Result is null).Select(command => command.Member));
    }

    [Fact]
    public void Only_oversized_commands_wait_for_as_long_as_the_previous_one_took()
    {
        ApplyOversizedCommandSlowly();
        var second = _cluster.SubmitCommand(_cluster.LeaderId, Oversized, principal: Principal.Anonymous);

        Assert.InRange(Measure(NextId) + Measure(Heavy) + Measure(new SweepTreeCommand(), count: 3), 0, PromptMs);
        _cluster.RunFor(200);

        Assert.Null(second.Result);
        _cluster.RunUntil(() => second.Result is not null, timeoutMs: 300);
    }

    [Fact]
    public void User_does_not_wait_for_a_rest_that_another_user_has_caused()
    {
        ApplyOversizedCommandSlowly();
        var flood = _cluster.SubmitCommand(_cluster.LeaderId, SlightlyOversized, principal: Principal.Anonymous);

        Assert.InRange(Measure(Oversized) + Measure(NextId), 0, PromptMs);
        _cluster.RunFor(200);

        Assert.Null(flood.Result);
    }

    [Fact]
    public void Wait_of_a_user_who_has_caused_a_rest_depends_only_on_its_own_command()
    {
        Measure(Oversized);
        ApplyOversizedCommandSlowly(durationMs: 2_000);

        Assert.InRange(Measure(Oversized) + Measure(NextId), 0, PromptMs);
    }

    [Fact]
    public void User_is_not_charged_for_a_slow_command_that_finishes_in_the_same_step()
    {
        var leader = _cluster[_cluster.LeaderId];
        var pacer = new CommandPacer(_cluster.LeaderId, isEnabled: true);
        var work = CommandWork.Expensive + 1;
        var origin = new Origin(_cluster.LeaderId, Incarnation: 1, CommandNumber: 1);
        var start = new Instant(0);
        pacer.BeginStep(start, leader.Configuration);
        foreach (var sender in new[] { Principal.Anonymous, Principal.System })
        {
            var encoded = new ByteWriter();
            CommandCodec.Encode(encoded, origin, timeMs: 0, null, SlightlyOversized, wallClockMs: 0, sender);
            pacer.OnApplied(work, _cluster.LeaderId, encoded.WrittenSpan, leader.State);
        }

        pacer.BeginStep(start + TimeSpan.FromSeconds(2), leader.Configuration);

        var callback = new ResultRecordingCallback();
        var next = new SubmitCommandInput(callback, Oversized, null, Instant.DistantFuture, Principal.Anonymous);
        var queue = new SourceQueue(CommandSource.Of(next, leader.State)) { FirstWork = work };
        queue.Enqueue(next);
        Assert.False(pacer.MustHold(queue));
    }

    [Fact]
    public void Commands_that_are_proposed_out_of_turn_are_spaced_by_their_estimates()
    {
        ApplyOversizedCommandSlowly();

        // The estimate is about 23 ms. With three members, the second command waits six times as long.
        Assert.InRange(Measure(SlightlyOversized, count: 2), 130, 130 + PromptMs);
    }

    [Fact]
    public void Lagging_member_slows_only_heavy_commands_until_it_has_caught_up()
    {
        var follower = LeaveFollowerBehind();
        ReportAppliedIndex(follower, new LogIndex(1));

        Assert.InRange(Measure(NextId, count: 1000), 0, PromptMs);
        Assert.InRange(Measure(Heavy, count: 10), 400, 700);

        ReportAppliedIndex(follower, _cluster[_cluster.LeaderId].AppliedIndex - 1);
        Assert.InRange(Measure(Heavy, count: 10), 0, PromptMs);
    }

    [Theory]
    [InlineData(2_000, false)]
    [InlineData(120_000, true)]
    public void Silent_or_stuck_member_stops_slowing_commands(int afterMs, bool reportsAgain)
    {
        var follower = LeaveFollowerBehind();
        ReportAppliedIndex(follower, new LogIndex(1));

        _cluster.RunFor(afterMs);
        if (reportsAgain)
        {
            ReportAppliedIndex(follower, new LogIndex(1));
        }

        Assert.InRange(Measure(Heavy, count: 10), 0, PromptMs);
    }

    [Fact]
    public void Acl_changes_enter_the_log_no_faster_than_the_largest_writes()
    {
        var leader = _cluster[_cluster.LeaderId];
        var change = UpdateTree(new SetNodeAcl("/large", [AclEntry.Open]));
        var changes = Enumerable.Range(0, 30).Select(_ => _cluster.SubmitCommand(_cluster.LeaderId, change)).ToList();

        _cluster.RunUntil(() =>
        {
            Assert.InRange(leader.LogBackend.Status.LastIndex - leader.AppliedIndex, 0, 2);
            return changes[^1].Result is not null;
        });
    }

    [Fact]
    public void Cheap_topic_commands_share_a_round_trip()
    {
        Assert.InRange(Measure(new TrimTopicCommand("t", 1), count: 200), 0, PromptMs);
        Assert.InRange(Measure(new SkipMessageCommand("t", 1), count: 200), 0, PromptMs);
        Assert.InRange(Measure(new SealCheckpointCommand("t", 1, 1, 1), count: 200), 0, PromptMs);
    }

    [Fact]
    public void Waiting_commands_of_a_source_are_limited_in_size()
    {
        var follower = _cluster.FirstFollowerId;
        _cluster.IsolatedMemberIds.Add(follower);
        var publish = new PublishCommand("t", [new MessageContent(new byte[1_000_000])]);
        var callbacks = Enumerable.Range(0, 300).Select(_ => _cluster.SubmitCommand(follower, publish)).ToList();
        var other = _cluster.SubmitCommand(follower, publish, principal: Principal.Anonymous);

        _cluster.RunFor(1);

        Assert.Equal(269, callbacks.Count(callback => callback.Failure is null));
        Assert.Equal(300 - 269, _cluster[follower].BusyRejectionCount);
        Assert.Null(other.Failure);
    }

    private static UpdateTreeCommand UpdateTree(TreeOperation operation, int count = 1) =>
        new([.. Enumerable.Repeat(operation, count)], AclIdentity.Anyone);

    /// <summary>An anonymous user's command takes this long. The leader's next turn is twice as far away.</summary>
    private void ApplyOversizedCommandSlowly(int durationMs = 200)
    {
        var state = _cluster[_cluster.LeaderId].State;
        var pausesAt = state.WorkDone + MemberOptions.DefaultMaxWorkPerStep;
        var command = _cluster.SubmitCommand(_cluster.LeaderId, Oversized, principal: Principal.Anonymous);
        _cluster.RunUntil(() => state.WorkDone >= pausesAt);
        _cluster.PauseAllMembers(durationMs);
        _cluster.RunUntil(() => command.Result is not null);
    }

    private MemberId LeaveFollowerBehind()
    {
        var follower = _cluster.FirstFollowerId;
        _cluster.IsolatedMemberIds.Add(follower);
        while (_cluster[_cluster.LeaderId].State.WorkDone < 250_000_000)
        {
            Measure(Heavy, count: 10);
        }

        _cluster.RunFor(200);
        return follower;
    }

    private void ReportAppliedIndex(MemberId from, LogIndex index)
    {
        var status = _cluster[_cluster.LeaderId].GetInfo().PeerStatuses[from].Status with { AppliedIndex = index };
        _cluster.EnqueueInput(_cluster.LeaderId, new PeerMessageInput(from, status));
    }

    private long Measure(Command command, int count = 1)
    {
        var start = _cluster.NowMicroseconds;
        var callbacks = Enumerable.Range(0, count).Select(_ => _cluster.SubmitCommand(_cluster.LeaderId, command));
        var last = callbacks.ToList()[^1];
        _cluster.RunUntil(() => last.Result is not null);
        return (_cluster.NowMicroseconds - start) / 1000;
    }
}
