using Ordo.Primitives;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>
/// Simulates multicast between front ends. Messages have random delays, and a front end may learn late that another one
/// has joined or crashed.
/// </summary>
[Tier(TestTier.Integration)]
public sealed class GroupMulticastTests
{
    [Fact]
    public void Front_ends_agree_on_the_order_despite_joins_and_crashes()
    {
        foreach (var seed in TestSeed.GetSeeds(0, TestRun.ChooseCount(usual: 500, exhaustive: 2000)))
        {
            new GroupMulticastSimulation(seed).Run();
        }
    }

    /// <summary>
    /// Simulates one front end process from its start until it crashes. Each process has its own copy of the group's
    /// membership.
    /// </summary>
    private sealed class SimulatedFrontEnd(int pid, long incarnation)
    {
        public int FrontEndId => pid;

        public long IncarnationNumber => incarnation;

        public GroupMulticast MulticastStateMachine { get; } = new(pid, incarnation);

        public MulticastGroup LocalGroupMembership { get; } = new();

        public int AppliedGroupChangeCount { get; set; }

        public Dictionary<long, LamportTimestamp> DeliveredTimestampsByPosition { get; } = [];

        /// <summary>The requests that this front end multicast after it joined the group.</summary>
        public List<LamportTimestamp> SubmittedRequestTimestamps { get; } = [];
    }

    private sealed class GroupMulticastSimulation(ulong seed)
    {
        private readonly SeededRandom _random = new(seed);
        private readonly List<GroupChange> _groupChangeLog = [];
        private readonly List<SimulatedFrontEnd> _liveFrontEnds = [];
        private readonly List<SimulatedFrontEnd> _allFrontEnds = [];
        private readonly Dictionary<
            (long From, long To),
            Queue<(long View, GroupMessage Message)>
        > _messageQueuesByLink = [];
        private readonly List<long> _unreportedCrashedIncarnations = [];
        private long _lastIncarnationNumber;

        public void Run()
        {
            StartFrontEnd(0);
            StartFrontEnd(1);
            for (var step = 0; step < 1500; step++)
            {
                PerformRandomAction(_random.Next(1000));
            }

            for (var round = 0; round < 200; round++)
            {
                _unreportedCrashedIncarnations.ToList().ForEach(ReportCrash);
                _liveFrontEnds.ToList().ForEach(frontEnd => ApplyGroupChanges(frontEnd, _groupChangeLog.Count));
                foreach (var (from, to) in _messageQueuesByLink.Keys.ToList())
                {
                    while (TryDeliverNextMessage(from, to)) { }
                }
            }

            AssertInvariants();
        }

        private void PerformRandomAction(int roll)
        {
            if (_liveFrontEnds.Count == 0 || roll < 4)
            {
                StartFrontEnd(_random.Next(4));
                return;
            }

            var target = _liveFrontEnds[_random.Next(_liveFrontEnds.Count)];
            switch (roll)
            {
                case < 8:
                    KillFrontEnd(target);
                    break;
                case < 10: // A live front end is wrongly reported as failed.
                    _groupChangeLog.Add(new GroupChange.RemoveMember(target.IncarnationNumber));
                    break;
                case < 60 when _unreportedCrashedIncarnations.Count > 0:
                    ReportCrash(_unreportedCrashedIncarnations[_random.Next(_unreportedCrashedIncarnations.Count)]);
                    break;
                case < 200:
                    ApplyGroupChanges(
                        target,
                        target.AppliedGroupChangeCount
                            + _random.Next(_groupChangeLog.Count - target.AppliedGroupChangeCount + 1)
                    );
                    break;
                case < 400:
                    var count = 1 + _random.Next(3);
                    if (target.MulticastStateMachine.MulticastRequests(count) is { } timestamp)
                    {
                        target.SubmittedRequestTimestamps.AddRange(
                            Enumerable.Range(0, count).Select(index => timestamp with { Time = timestamp.Time + index })
                        );
                    }

                    RecordDeliveriesAndSendOutbox(target);
                    break;
                default:
                    var channels = _messageQueuesByLink
                        .Keys.Where(channel => _messageQueuesByLink[channel].Count > 0)
                        .ToList();
                    if (channels.Count > 0)
                    {
                        var (from, to) = channels[_random.Next(channels.Count)];
                        TryDeliverNextMessage(from, to);
                    }

                    break;
            }
        }

        /// <summary>Starts a front end. If one with the same ID is already running, kills that one first.</summary>
        private void StartFrontEnd(int pid)
        {
            if (_liveFrontEnds.Find(frontEnd => frontEnd.FrontEndId == pid) is { } earlier)
            {
                KillFrontEnd(earlier);
            }

            _liveFrontEnds.Add(new SimulatedFrontEnd(pid, ++_lastIncarnationNumber));
            _allFrontEnds.Add(_liveFrontEnds[^1]);
            _groupChangeLog.Add(new GroupChange.Join(pid, _lastIncarnationNumber, ""));
        }

        /// <summary>
        /// Crashes a front end. Each peer still receives the first N messages that were in flight from the front end,
        /// where N is random.
        /// </summary>
        private void KillFrontEnd(SimulatedFrontEnd frontEnd)
        {
            _liveFrontEnds.Remove(frontEnd);
            _unreportedCrashedIncarnations.Add(frontEnd.IncarnationNumber);
            foreach (var (key, channel) in _messageQueuesByLink.ToList())
            {
                if (key.To == frontEnd.IncarnationNumber)
                {
                    _messageQueuesByLink.Remove(key);
                }
                else if (key.From == frontEnd.IncarnationNumber)
                {
                    _messageQueuesByLink[key] = new(channel.Take(_random.Next(channel.Count + 1)));
                }
            }
        }

        private void ReportCrash(long incarnation)
        {
            _unreportedCrashedIncarnations.Remove(incarnation);
            _groupChangeLog.Add(new GroupChange.RemoveMember(incarnation));
        }

        private void ApplyGroupChanges(SimulatedFrontEnd frontEnd, int targetCount)
        {
            var joined = false;
            while (frontEnd.AppliedGroupChangeCount < targetCount)
            {
                frontEnd.LocalGroupMembership.Apply(_groupChangeLog[frontEnd.AppliedGroupChangeCount++]);
                joined |= frontEnd.LocalGroupMembership.LiveMembers.ContainsValue(frontEnd.IncarnationNumber);
            }

            var isMember = frontEnd.LocalGroupMembership.LiveMembers.ContainsValue(frontEnd.IncarnationNumber);
            if (
                !isMember
                && (
                    joined
                    || _groupChangeLog
                        .Take(frontEnd.AppliedGroupChangeCount)
                        .Any(change =>
                            change is GroupChange.Join join && join.Incarnation == frontEnd.IncarnationNumber
                        )
                )
            )
            {
                // The group has removed this front end. It must restart before it can join again.
                KillFrontEnd(frontEnd);
                return;
            }

            frontEnd.MulticastStateMachine.UpdateMembership(frontEnd.LocalGroupMembership);
            RecordDeliveriesAndSendOutbox(frontEnd);
        }

        private bool TryDeliverNextMessage(long from, long to)
        {
            if (
                _liveFrontEnds.Find(frontEnd => frontEnd.IncarnationNumber == to) is not { } receiver
                || !_messageQueuesByLink.TryGetValue((from, to), out var channel)
                || !channel.TryDequeue(out var message)
            )
            {
                return false;
            }

            receiver.MulticastStateMachine.Receive(from, message.View, message.Message);
            RecordDeliveriesAndSendOutbox(receiver);
            return true;
        }

        private void RecordDeliveriesAndSendOutbox(SimulatedFrontEnd frontEnd)
        {
            var multicast = frontEnd.MulticastStateMachine;
            var position = (multicast.Raffle?.RequestCount ?? 0) - multicast.Delivered.Count;
            multicast.Delivered.ForEach(timestamp => frontEnd.DeliveredTimestampsByPosition[++position] = timestamp);
            multicast.Delivered.Clear();
            foreach (var other in _liveFrontEnds.Where(other => other != frontEnd))
            {
                if (
                    !_messageQueuesByLink.TryGetValue(
                        (frontEnd.IncarnationNumber, other.IncarnationNumber),
                        out var channel
                    )
                )
                {
                    _messageQueuesByLink[(frontEnd.IncarnationNumber, other.IncarnationNumber)] = channel = [];
                }

                multicast.Outbox.ForEach(channel.Enqueue);
            }

            multicast.Outbox.Clear();
            if (multicast.PendingChange is { } change && !_groupChangeLog.Contains(change))
            {
                _groupChangeLog.Add(change);
            }
        }

        private void AssertInvariants()
        {
            var delivered = _allFrontEnds
                .SelectMany(frontEnd => frontEnd.DeliveredTimestampsByPosition.Values)
                .ToHashSet();
            foreach (var frontEnd in _liveFrontEnds)
            {
                Assert.True(
                    frontEnd.MulticastStateMachine.Raffle is not null,
                    $"seed {seed}: incarnation {frontEnd.IncarnationNumber} never received the raffle state"
                );
                Assert.True(
                    frontEnd.MulticastStateMachine.Raffle.RequestCount
                        == _liveFrontEnds[0].MulticastStateMachine.Raffle!.RequestCount,
                    $"seed {seed}: counts {string.Join(' ', _liveFrontEnds.Select(other => other.MulticastStateMachine.Raffle?.RequestCount))}"
                );
                Assert.True(
                    frontEnd.MulticastStateMachine.Raffle.Entries.SequenceEqual(
                        _liveFrontEnds[0].MulticastStateMachine.Raffle!.Entries
                    ),
                    $"seed {seed}: the raffle entries differ"
                );
                Assert.True(
                    frontEnd.DeliveredTimestampsByPosition.All(entry =>
                        !_liveFrontEnds[0].DeliveredTimestampsByPosition.TryGetValue(entry.Key, out var timestamp)
                        || timestamp == entry.Value
                    ),
                    $"seed {seed}: the delivery orders differ"
                );
                Assert.True(
                    frontEnd
                        .DeliveredTimestampsByPosition.OrderBy(entry => entry.Key)
                        .Select(entry => entry.Value)
                        .SequenceEqual(frontEnd.DeliveredTimestampsByPosition.Values.Order()),
                    $"seed {seed}: delivery is not in timestamp order"
                );
                Assert.True(
                    frontEnd.SubmittedRequestTimestamps.All(delivered.Contains),
                    $"seed {seed}: a request of incarnation {frontEnd.IncarnationNumber} was lost"
                );
            }
        }
    }
}
