using Ordo.Raft;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation.Tests.Runner;

/// <summary>
/// Publishes messages that each occupy a link for longer than the election timeout, as 1 MB does at 10 Mbit/s. Both the
/// size and the bandwidth are a tenth of that.
/// </summary>
[Tier(TestTier.Integration)]
public sealed class SlowLinkTests
{
    private const int MessageBytes = 100_000;
    private const int MessageCount = 6;
    private const int TotalBytes = MessageCount * MessageBytes;

    private readonly SimulationWorld _world;
    private readonly SimulatedHost _leader;
    private readonly SimulatedHost _follower;
    private readonly Term _term;
    private readonly SuccessCounter _successes = new();

    public SlowLinkTests()
    {
        var profile = LabExperiment.CreateProfile(memberCount: 3) with
        {
            SegmentBytes = 1024 * 1024,
            SnapshotIntervalBytes = 10 * TotalBytes,
        };
        _world = new SimulationWorld(seed: 1, profile);
        _world.StartCluster();
        RunFor(seconds: 3);
        _leader = _world.Hosts.Single(host => host.Process!.Member!.Role == ConsensusRole.Leader);
        _term = LeaderStatus.Term;

        // With one follower left, the leader depends on that follower for its quorum.
        _follower = _world.Hosts.First(host => host != _leader);
        _world.Hosts.Last(host => host != _leader).KillProcess();
        _world.Network.CurrentProfile = profile.NetworkProfile with { BytesPerSecond = 125_000 };
    }

    private LogStatus LeaderStatus => _leader.Process!.Member!.LogBackend.Status;

    private NetworkLink ToFollower => _world.Network[_leader.MemberId, _follower.MemberId];

    private NetworkLink ToLeader => _world.Network[_follower.MemberId, _leader.MemberId];

    [Fact]
    public void Large_entries_cause_no_election_and_are_sent_once()
    {
        Publish(_leader);

        AssertPublishedWithoutElection();
        Assert.InRange(ToFollower.SentBytes, TotalBytes, TotalBytes + MessageBytes);
    }

    [Fact]
    public void Large_forwarded_commands_cause_no_election_and_are_sent_once()
    {
        Publish(_follower);

        AssertPublishedWithoutElection();
        Assert.InRange(ToLeader.SentBytes, TotalBytes, TotalBytes + MessageBytes);
    }

    [Fact]
    public void Entries_are_resent_once_after_a_reconnect()
    {
        Publish(_leader);
        RunFor(seconds: 0.5);
        ToFollower.ResetConnection();

        AssertPublishedWithoutElection();
        Assert.InRange(ToFollower.SentBytes, TotalBytes, (2 * TotalBytes) + MessageBytes);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(MessageCount)]
    public void Forwarded_commands_are_resent_once_after_a_loss(int lostMessage)
    {
        Publish(_follower);
        RunFor(seconds: (0.8 * lostMessage) - 0.1);
        ToLeader.Cut(buffersMessages: false);
        RunFor(seconds: 0.2);
        ToLeader.Heal();

        AssertPublishedWithoutElection();
        Assert.InRange(ToLeader.SentBytes, TotalBytes + MessageBytes, (2 * TotalBytes) + MessageBytes);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Leader_steps_down_if_one_direction_fails_during_a_large_entry(bool isOutbound)
    {
        Publish(_leader);
        RunFor(seconds: 0.1);
        (isOutbound ? ToFollower : ToLeader).Cut(buffersMessages: true);

        RunFor(seconds: 0.65);

        Assert.NotEqual(ConsensusRole.Leader, LeaderStatus.Role);
    }

    [Fact]
    public void Read_completes_while_the_link_stays_busy()
    {
        Publish(_leader);
        RunFor(seconds: 0.1);
        var deadline = _leader.Process!.LocalMonotonicNow + TimeSpan.FromSeconds(6);
        _leader.Process.SubmitRequest(new ReadInput(_successes, IsLocal: false, deadline));
        RunFor(seconds: 0.1);
        Publish(_leader);

        RunFor(seconds: 6);

        Assert.Equal(1, _successes.Reads);
    }

    /// <summary>Publishes the messages at once. The topic's prefix hides them from the client checkers.</summary>
    private void Publish(SimulatedHost host)
    {
        var deadline = host.Process!.LocalMonotonicNow + TimeSpan.FromMinutes(1);
        var topic = $"{CommandGenerator.GeneratedNamePrefix}large";
        var command = new PublishCommand(topic, [new MessageContent(new byte[MessageBytes])]);
        for (var sent = 0; sent < MessageCount; sent++)
        {
            host.Process.SubmitRequest(new SubmitCommandInput(_successes, command, null, deadline, Principal.System));
        }
    }

    private void AssertPublishedWithoutElection()
    {
        RunFor(seconds: 20);
        Assert.Equal((ConsensusRole.Leader, _term), (LeaderStatus.Role, LeaderStatus.Term));
        Assert.Equal(MessageCount, _successes.Commands);
    }

    private void RunFor(double seconds) => _world.RunUntil(_world.EventQueue.Now + TimeSpan.FromSeconds(seconds));

    private sealed class SuccessCounter : ICommandCallback, IStateReadCallback
    {
        public int Commands { get; private set; }

        public int Reads { get; private set; }

        public void OnCompleted(in CommandResult result, ulong position)
        {
            Assert.Equal(CommandStatus.Ok, result.Status);
            Commands++;
        }

        public void OnReadReady(IStateView state) => Reads++;

        public void OnFailed(in Failure failure) => Assert.Fail(failure.Reason);
    }
}
