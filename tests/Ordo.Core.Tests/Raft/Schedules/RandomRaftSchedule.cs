using Ordo.Primitives;
using Ordo.Raft.Tests.Checks;
using Ordo.Raft.Tests.Cluster;

namespace Ordo.Raft.Tests.Schedules;

/// <summary>
/// Runs a cluster through a random sequence of events that the seed determines. The events include lost, duplicated and
/// reordered packets, flushes, crashes, compactions, reads and leadership transfers. The faults then stop, and the
/// cluster must recover.
/// </summary>
internal sealed class RandomRaftSchedule
{
    /// <summary>The capacity of the network. A full network drops its oldest packets.</summary>
    private const int MaxInFlightPackets = 300;

    private readonly SeededRandom _random;
    private readonly RaftTestCluster _cluster;
    private readonly ReadBarrierChecker _barrierChecker;
    private readonly CommitSafetyChecker _commitChecker = new();
    private readonly ScheduleEventCounts _statistics;
    private readonly (string Kind, int Weight, Action Run)[] _weightedActions;
    private readonly int _totalWeight;
    private long _lastBarrierId;
    private long _proposedCommandCount;

    public RandomRaftSchedule(ulong seed, ScheduleEventCounts statistics, params IStepObserver[] extraObservers)
    {
        _random = new SeededRandom(seed);
        _statistics = statistics;
        _barrierChecker = new ReadBarrierChecker(_commitChecker);
        IStepObserver[] observers =
        [
            .. extraObservers,
            new ElectionSafetyChecker(),
            new LogMatchingChecker(),
            new PersistBeforeSendChecker(),
            new TotalOrderChecker(),
            _commitChecker,
            _barrierChecker,
        ];
        var voters = Enumerable.Range(1, _random.NextBool(0.5) ? 3 : 5).Select(n => new MemberId(n)).ToArray();
        var changeWeight = RandomizeWeight(3);
        var options = CreateRandomOptions(voters, canDisablePreVote: changeWeight == 0);
        var spareMembers = Enumerable.Range(voters.Length + 1, _random.Next(3)).Select(n => new MemberId(n));
        _cluster = new RaftTestCluster(
            voters.Concat(spareMembers).Select(id => options with { Self = id }),
            seed,
            observers
        );
        _weightedActions =
        [
            ("delivered", 250, DeliverPacketOrAdvanceClocks),
            ("tick", 40, AdvanceClocksAndDropExcessPackets),
            ("flushed", 50, CompleteFlush),
            ("submitted", 20, ProposeCommand),
            ("barrier", RandomizeWeight(6), RequestReadBarrier),
            ("lost", RandomizeWeight(8), DropPacket),
            ("duplicated", RandomizeWeight(8), DuplicatePacket),
            ("paused", RandomizeWeight(2), JumpOneMemberClockForward),
            ("crash", RandomizeWeight(1), CrashMember),
            ("restart", 4, RestartMember),
            ("compaction", RandomizeWeight(3), SnapshotAndCompactLog),
            ("install", 8, CompleteSnapshotInstall),
            ("fetch", 30, FetchSnapshotFromAnyMember),
            ("disk full", RandomizeWeight(1), FillDisk),
            ("disk freed", 6, FreeDiskSpace),
            ("read", 20, CompleteRead),
            ("link down", RandomizeWeight(1), NotifyPeerDisconnected),
            ("link up", RandomizeWeight(1), NotifyPeerConnected),
            ("transfer", RandomizeWeight(1), TransferLeadership),
            ("cut", RandomizeWeight(2), CutLinkOrIsolateMember),
            ("heal", 3, _cluster.HealLinks),
            ("change requested", changeWeight, ChangeMembership),
        ];
        _totalWeight = _weightedActions.Sum(action => action.Weight);
    }

    public void Run()
    {
        for (var steps = _random.NextInRange(200, 1200); steps > 0; steps--)
        {
            RunRandomAction();
        }

        HealAndAssertRecovery();
        _statistics.Increment("committed", _commitChecker.HighestCommitIndex.Value);
        _statistics.Increment("barrier passed", _barrierChecker.CompletedBarrierCount);
    }

    /// <summary>
    /// Creates options in which Raft extensions, such as pre-vote, are disabled at random. The limits are small, so
    /// that a test run reaches them.
    /// </summary>
    private RaftOptions CreateRandomOptions(MemberId[] voters, bool canDisablePreVote) =>
        new()
        {
            Self = voters[0],
            Voters = voters,
            ElectionTimeoutMin = TimeSpan.FromMilliseconds(150),
            ElectionTimeoutMax = TimeSpan.FromMilliseconds(300),
            HeartbeatInterval = TimeSpan.FromMilliseconds(30),
            LeaderDisconnectElectionStagger = TimeSpan.FromMilliseconds(_random.NextBool(0.5) ? 20 : 0),
            // Membership changes need pre-vote. Without it, a member that is unaware of its removal would keep
            // disrupting the cluster.
            PreVote = !canDisablePreVote || _random.NextBool(0.6),
            CheckQuorum = _random.NextBool(0.6),
            UseConflictHints = _random.NextBool(0.6),
            MaxAppendBytes = (int)_random.NextInRange(1, 200),
            MaxInflightAppends = (int)_random.NextInRange(1, 5),
            MaxPersistBatchBytes = (int)_random.NextInRange(1, 300),
            MaxCachedLogBytes = _random.NextInRange(0, 400),
            MaxAppliedEntriesPerStep = (int)_random.NextInRange(1, 10),
        };

    /// <summary>
    /// Multiplies an event's relative probability by 0, 2 or 4 at random. Different seeds therefore test different
    /// combinations of faults.
    /// </summary>
    private int RandomizeWeight(int weight) => weight * _random.Next(3) * 2;

    private void RunRandomAction()
    {
        var roll = _random.Next(_totalWeight);
        var index = 0;
        while (roll >= _weightedActions[index].Weight)
        {
            roll -= _weightedActions[index].Weight;
            index++;
        }

        _weightedActions[index].Run();
        _statistics.Increment(_weightedActions[index].Kind);
    }

    private RaftTestMember PickMember() => _cluster.Members[_random.Next(_cluster.Members.Count)];

    private RaftTestMember? PickMember(Func<RaftTestMember, bool> predicate)
    {
        var first = _random.Next(_cluster.Members.Count);
        for (var step = 0; step < _cluster.Members.Count; step++)
        {
            var member = _cluster.Members[(first + step) % _cluster.Members.Count];
            if (member.IsUp && predicate(member))
            {
                return member;
            }
        }

        return null;
    }

    private RaftTestMember? FindRandomLeader() => PickMember(m => m.RaftMachine.Role == RaftRole.Leader);

    /// <summary>Picks the oldest packet most of the time, and otherwise a random one to reorder the packets.</summary>
    private int PickPacketIndex() => _random.NextBool(0.7) ? 0 : _random.Next(_cluster.InFlightPackets.Count);

    private void DeliverPacketOrAdvanceClocks()
    {
        if (_cluster.InFlightPackets.Count == 0)
        {
            AdvanceClocksAndDropExcessPackets();
            return;
        }

        var index = PickPacketIndex();
        var packet = _cluster.InFlightPackets[index];
        _cluster.InFlightPackets.RemoveAt(index);
        _cluster.DeliverPacket(packet);
    }

    private void DropPacket()
    {
        if (_cluster.InFlightPackets.Count > 0)
        {
            _cluster.InFlightPackets.RemoveAt(PickPacketIndex());
        }
    }

    private void DuplicatePacket()
    {
        if (_cluster.InFlightPackets.Count > 0)
        {
            _cluster.InFlightPackets.Add(_cluster.InFlightPackets[PickPacketIndex()]);
        }
    }

    private void AdvanceClocksAndDropExcessPackets()
    {
        AdvanceClocksAndFireTimers(TimeSpan.FromMilliseconds(_random.NextInRange(1, 10)));
        if (_cluster.InFlightPackets.Count > MaxInFlightPackets)
        {
            _cluster.InFlightPackets.RemoveRange(0, _cluster.InFlightPackets.Count - MaxInFlightPackets);
        }
    }

    private void AdvanceClocksAndFireTimers(TimeSpan duration)
    {
        foreach (var member in _cluster.Members)
        {
            member.Now += duration;
            if (member.IsUp && member.Now >= member.RaftMachine.NextTickAt)
            {
                _cluster.TickMember(member);
            }
        }
    }

    /// <summary>Advances the clock of only one member, as if all other members had paused.</summary>
    private void JumpOneMemberClockForward()
    {
        if (PickMember(_ => true) is { } member)
        {
            member.Now += TimeSpan.FromMilliseconds(_random.NextInRange(100, 400));
            _cluster.TickMember(member);
        }
    }

    private void CompleteFlush()
    {
        if (PickMember(m => m.FlushingBatch is not null) is { } member)
        {
            _cluster.CompleteFlush(member);
        }
    }

    private void ProposeCommand()
    {
        if (FindRandomLeader() is { } member)
        {
            _cluster.TryPropose(member, PickMember().Id, $"c{++_proposedCommandCount}");
        }
    }

    /// <summary>
    /// Starts a linearizable read on a random member. Prefers leaders, because a deposed leader could serve a stale
    /// read.
    /// </summary>
    private void RequestReadBarrier()
    {
        if ((_random.NextBool(0.5) ? FindRandomLeader() : PickMember(_ => true)) is { } member)
        {
            _cluster.RequestReadBarrier(member, ++_lastBarrierId);
        }
    }

    private void CrashMember()
    {
        if ((_random.NextBool(0.5) ? FindRandomLeader() : PickMember(_ => true)) is { } member)
        {
            _cluster.CrashMember(member, flushSurvives: _random.NextBool(0.5));
        }
    }

    private void RestartMember()
    {
        var member = PickMember();
        if (!member.IsUp)
        {
            _cluster.RestartMember(member);
        }
    }

    private void SnapshotAndCompactLog()
    {
        if (PickMember(_ => true) is { } member)
        {
            _cluster.SnapshotAndCompactLog(member, retainEntries: _random.Next(6));
        }
    }

    private void CompleteSnapshotInstall()
    {
        if (PickMember(m => m.FetchedSnapshot is not null) is { } member && _cluster.CompleteSnapshotInstall(member))
        {
            _statistics.Increment("installed");
        }
    }

    private void FetchSnapshotFromAnyMember() =>
        PickMember(m => m.FetchedSnapshot is null && m.RaftMachine.NeededSnapshot is not null)
            ?.TryFetchSnapshot(PickMember());

    private void CompleteRead()
    {
        if (PickMember(m => m.PendingReads.Count > 0) is { } member)
        {
            _cluster.CompleteRead(member);
            _statistics.Increment("read from disk");
        }
    }

    private void FillDisk()
    {
        if (PickMember(_ => true) is { } member)
        {
            _cluster.SetHasFreeSpace(member, hasFreeSpace: false);
        }
    }

    private void FreeDiskSpace()
    {
        if (PickMember(_ => true) is { } member)
        {
            _cluster.SetHasFreeSpace(member, hasFreeSpace: true);
        }
    }

    private void NotifyPeerDisconnected()
    {
        if (PickMember(_ => true) is { } member)
        {
            _cluster.NotifyPeerDisconnected(member, PickMember().Id);
        }
    }

    private void NotifyPeerConnected()
    {
        if (PickMember(_ => true) is { } member)
        {
            _cluster.NotifyPeerConnected(member, PickMember().Id);
        }
    }

    private void TransferLeadership()
    {
        if (FindRandomLeader() is { } member)
        {
            _cluster.TryTransferLeadership(member, _random.NextBool(0.5) ? PickMember().Id : MemberId.None);
        }
    }

    /// <summary>Proposes to add, promote, demote or remove a random member.</summary>
    private void ChangeMembership()
    {
        if (FindRandomLeader() is not { } leader)
        {
            return;
        }

        var (membership, member) = (leader.RaftMachine.Membership, PickMember().Id);
        var voters = membership.Voters.Where(voter => voter != member).ToList();
        var learners = membership.Learners.Where(learner => learner != member).ToList();
        (_random.NextBool(0.5) || voters.Count == 0 ? voters : learners).AddRange(
            membership.AllMembers.Contains(member) && voters.Count > 0 && _random.NextBool(0.5) ? [] : [member]
        );
        if (_cluster.TryChangeMembership(leader, new Membership(voters, learners)))
        {
            _statistics.Increment("changed");
        }
    }

    /// <summary>Cuts one link in one direction, or isolates one member, which is often the leader.</summary>
    private void CutLinkOrIsolateMember()
    {
        if (_random.NextBool(0.3))
        {
            _cluster.CutLink(PickMember().Id, PickMember().Id);
            return;
        }

        var member = (_random.NextBool(0.5) ? FindRandomLeader() : null)?.Id ?? PickMember().Id;
        foreach (var other in _cluster.Members)
        {
            _cluster.CutLink(member, other.Id);
            _cluster.CutLink(other.Id, member);
        }
    }

    /// <summary>
    /// Stops all faults and asserts that the cluster recovers. Within ten simulated seconds, it must elect a leader and
    /// apply a new command on every member. Linearizable reads must then complete.
    /// </summary>
    private void HealAndAssertRecovery()
    {
        _cluster.HealLinks();
        foreach (var member in _cluster.Members.Where(m => !m.IsUp))
        {
            _cluster.RestartMember(member);
        }

        foreach (var member in _cluster.Members)
        {
            _cluster.SetHasFreeSpace(member, hasFreeSpace: true);
        }

        const int maxRounds = 1000;
        var lastCommand = "";
        for (var round = 0; round < maxRounds; round++)
        {
            if (round % 100 == 0)
            {
                lastCommand = $"last{round}";
            }

            if (!_cluster.Members.Any(m => m.IsUp && m.AppliedCommands.Contains(lastCommand)))
            {
                ProposeIfNotInLeaderLog(lastCommand);
            }
            else if (
                GetMembersInLatestMembership(lastCommand).ToList() is { Count: > 0 } members
                && members.All(m => m.AppliedCommands.Contains(lastCommand))
                && !StartOrStopMembersToMatchMembership()
                && AgreeOnLeader(members)
            )
            {
                RequestReadBarriersAndAssertCompletion(members);
                return;
            }

            if (round % 100 == 99)
            {
                StartOrStopMembersToMatchMembership();
            }

            RunFaultFreeRound();
        }

        Assert.Fail(
            "The cluster did not recover after the faults stopped: "
                + string.Join("; ", _cluster.Members.Select(DescribeMember))
        );
    }

    private static string DescribeMember(RaftTestMember member) =>
        !member.IsUp
            ? $"{member.Id} is down"
            : $"{member.Id} {member.RaftMachine.Role} in {member.RaftMachine.Term}, {member.RaftMachine.CommitIndex} of {member.RaftMachine.LastIndex}, voters {string.Join(' ', member.RaftMachine.Membership.Voters)}, learners {string.Join(' ', member.RaftMachine.Membership.Learners)}";

    private void ProposeIfNotInLeaderLog(string command)
    {
        if (
            _cluster.Members.FirstOrDefault(m => m.IsUp && m.RaftMachine.Role == RaftRole.Leader) is { } leader
            && !Enumerable
                .Range(0, (int)(leader.RaftMachine.LastIndex - leader.RaftMachine.LastCompactedIndex))
                .Any(i =>
                    leader
                        .RaftMachine.EntryAt(leader.RaftMachine.LastCompactedIndex + 1 + i)
                        .Command.Span.SequenceEqual(System.Text.Encoding.UTF8.GetBytes(command))
                )
        )
        {
            _cluster.TryPropose(leader, leader.Id, command);
        }
    }

    /// <summary>
    /// Finds a running member that has applied <paramref name="lastCommand"/>, and returns the members in its cluster
    /// configuration.
    /// </summary>
    private IEnumerable<RaftTestMember> GetMembersInLatestMembership(string lastCommand) =>
        _cluster
            .Members.First(m => m.IsUp && m.AppliedCommands.Contains(lastCommand))
            .RaftMachine.Membership.AllMembers.Select(id => _cluster[id]);

    private static bool AgreeOnLeader(List<RaftTestMember> members) =>
        members[0].RaftMachine.Leader is { IsNone: false } leader && members.All(m => m.RaftMachine.Leader == leader);

    /// <summary>
    /// Stops removed members and starts current ones, as an operator would. Without pre-vote, a removed member would
    /// keep disrupting the cluster.
    /// </summary>
    /// <returns>Whether any member was started or stopped.</returns>
    private bool StartOrStopMembersToMatchMembership()
    {
        var newest = _cluster.Members.Where(m => m.IsUp).MaxBy(m => m.AppliedIndex)!;
        var members = (newest.AppliedMembership ?? new Membership(newest.Options.Voters))
            .AllMembers.Union(newest.RaftMachine.Membership.AllMembers)
            .ToList(); // A pending change needs the members of both the old and the new configuration.
        var mismatched = _cluster.Members.Where(m => m.IsUp != members.Contains(m.Id)).ToList();
        foreach (var member in mismatched)
        {
            if (member.IsUp)
            {
                _cluster.CrashMember(member, flushSurvives: true);
            }
            else
            {
                _cluster.RestartMember(member);
            }
        }

        return mismatched.Count > 0;
    }

    private void RequestReadBarriersAndAssertCompletion(List<RaftTestMember> members)
    {
        var completedBefore = _barrierChecker.CompletedBarrierCount;
        members.ForEach(member => _cluster.RequestReadBarrier(member, ++_lastBarrierId));
        for (
            var round = 0;
            round < 20 && _barrierChecker.CompletedBarrierCount < completedBefore + members.Count;
            round++
        )
        {
            RunFaultFreeRound();
        }

        Assert.True(
            _barrierChecker.CompletedBarrierCount >= completedBefore + members.Count,
            "A read barrier did not complete after the faults stopped."
        );
    }

    private void RunFaultFreeRound()
    {
        AdvanceClocksAndFireTimers(TimeSpan.FromMilliseconds(10));
        for (var count = _cluster.InFlightPackets.Count; count > 0; count--)
        {
            var packet = _cluster.InFlightPackets[0];
            _cluster.InFlightPackets.RemoveAt(0);
            _cluster.DeliverPacket(packet);
        }

        _cluster.TryCompleteDiskWork();
    }
}
