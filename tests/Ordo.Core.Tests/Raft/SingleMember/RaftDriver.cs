using Ordo.Primitives;

namespace Ordo.Raft.Tests.SingleMember;

/// <summary>
/// Runs member 1 of a cluster with the voters 1, 2 and 3. The test writes the messages of the other members, so it can
/// reach states that need a long script in a whole cluster.
/// </summary>
internal sealed class RaftDriver
{
    public RaftDriver(RaftRecoveredState? recovered = null) =>
        Machine = new RaftMachine(Options, recovered ?? RaftRecoveredState.Empty, seed: 1, Now);

    public RaftOptions Options { get; } =
        new()
        {
            Self = new MemberId(1),
            Voters = CreateMembership(1, 2, 3).Voters,
            ElectionTimeoutMin = TimeSpan.FromMilliseconds(300),
            ElectionTimeoutMax = TimeSpan.FromMilliseconds(600),
            HeartbeatInterval = TimeSpan.FromMilliseconds(50),
        };

    public RaftMachine Machine { get; }

    public Instant Now { get; set; }

    public Term Term => Machine.Term;

    public static Membership CreateMembership(params byte[] voters) => new(voters.Select(id => new MemberId(id)));

    public static RaftEntry CreateEntry(long index, long term = 1) =>
        new(new LogIndex(index), new Term(term), EntryKind.Command, default);

    public static RaftEntry CreateChange(long index, byte[] voters)
    {
        var writer = new ByteWriter();
        CreateMembership(voters).Write(writer);
        return new RaftEntry(new LogIndex(index), new Term(1), EntryKind.ConfigurationChange, writer.ToArray());
    }

    /// <summary>Creates a follower that has received the entries from member 2, the leader of term 1.</summary>
    public static RaftDriver CreateFollower(params RaftEntry[] entries)
    {
        var driver = new RaftDriver();
        driver.Receive(2, new AppendRequest(new Term(1), default, default, default, entries));
        return driver;
    }

    /// <summary>Creates a leader that has committed its first entry with member 2. Member 3 has not replied.</summary>
    public static RaftDriver CreateLeader()
    {
        var driver = new RaftDriver();
        driver.FireNextTimer();
        driver.Receive(2, new PreVoteReply(driver.Term.Next(), Granted: true));
        driver.Receive(2, new VoteReply(driver.Term, Granted: true));
        driver.Receive(2, new AppendAccepted(driver.Term, driver.Machine.LastIndex));
        Assert.Equal(RaftRole.Leader, driver.Machine.Role);
        return driver;
    }

    public RaftEffects Receive(byte from, RaftMessage message) =>
        Step(machine => machine.Receive(new MemberId(from), message, Now));

    public RaftEffects FireNextTimer()
    {
        Now = Machine.NextTickAt;
        return Step(machine => machine.Tick(Now));
    }

    /// <summary>Handles one input, completes the flush that it causes, and returns the effects of both.</summary>
    public RaftEffects Step(Action<RaftMachine> input)
    {
        Machine.ClearEffects();
        input(Machine);
        if (Machine.EndStep(diskIdle: true).BatchToPersist is { } batch)
        {
            Machine.OnPersisted(batch.PersistId);
        }

        return Machine.EndStep(diskIdle: false);
    }
}
