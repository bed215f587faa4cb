using Ordo.Olympics.Core;
using Ordo.Primitives;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Tests;

/// <summary>
/// Front-ends that take requests over channels of any speed, and hear late of each other's coming and going.
/// </summary>
public sealed class GroupMulticastTests
{
    [Fact]
    public void Front_ends_agree_on_the_order_despite_joins_and_crashes()
    {
        foreach (var seed in TestSeed.GetSeeds(0, TestRun.ChooseRoundCountByTier(defaultTier: 500, higherTiers: 2000)))
        {
            new Simulation(seed).Run();
        }
    }

    /// <summary>A run of a front-end, with its own copy of the group.</summary>
    private sealed class SimulatedFrontEnd(int pid, long incarnation)
    {
        public int FrontEndId => pid;

        public long Incarnation => incarnation;

        public GroupMulticast Multicast { get; } = new(pid, incarnation);

        public MulticastGroup Group { get; } = new();

        public int AppliedChangeCount { get; set; }

        /// <summary>What it delivered, by its place in the whole order.</summary>
        public Dictionary<long, LamportTimestamp> DeliveryLog { get; } = [];

        /// <summary>What it took once it was in the group.</summary>
        public List<LamportTimestamp> SubmittedRequests { get; } = [];
    }

    private sealed class Simulation(ulong seed)
    {
        private readonly SeededRandom _random = new(seed);
        private readonly List<GroupChange> _groupChanges = [];
        private readonly List<SimulatedFrontEnd> _liveFrontEnds = [];
        private readonly List<SimulatedFrontEnd> _allFrontEnds = [];
        private readonly Dictionary<(long From, long To), Queue<(long View, GroupMessage Message)>> _channels = [];
        private readonly List<long> _unreportedCrashes = [];
        private long _lastIncarnation;

        public void Run()
        {
            StartFrontEnd(0);
            StartFrontEnd(1);
            for (var step = 0; step < 1500; step++)
            {
                Step(_random.Next(1000));
            }

            for (var round = 0; round < 200; round++)
            {
                _unreportedCrashes.ToList().ForEach(ReportCrash);
                _liveFrontEnds.ToList().ForEach(frontEnd => ApplyGroupChanges(frontEnd, _groupChanges.Count));
                foreach (var (from, to) in _channels.Keys.ToList())
                {
                    while (TryTransmit(from, to)) { }
                }
            }

            AssertInvariants();
        }

        private void Step(int roll)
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
                case < 10: // Somebody takes a living one for dead.
                    _groupChanges.Add(new GroupChange.Leave(target.Incarnation));
                    break;
                case < 60 when _unreportedCrashes.Count > 0:
                    ReportCrash(_unreportedCrashes[_random.Next(_unreportedCrashes.Count)]);
                    break;
                case < 200:
                    ApplyGroupChanges(
                        target,
                        target.AppliedChangeCount + _random.Next(_groupChanges.Count - target.AppliedChangeCount + 1)
                    );
                    break;
                case < 400:
                    var count = 1 + _random.Next(3);
                    if (target.Multicast.MulticastRequests(count) is { } timestamp)
                    {
                        target.SubmittedRequests.AddRange(
                            Enumerable.Range(0, count).Select(index => timestamp with { Time = timestamp.Time + index })
                        );
                    }

                    CollectOutput(target);
                    break;
                default:
                    var channels = _channels.Keys.Where(channel => _channels[channel].Count > 0).ToList();
                    if (channels.Count > 0)
                    {
                        var (from, to) = channels[_random.Next(channels.Count)];
                        TryTransmit(from, to);
                    }

                    break;
            }
        }

        /// <summary>A front-end starts; if one with its number lives, it ends as its process does.</summary>
        private void StartFrontEnd(int pid)
        {
            if (_liveFrontEnds.Find(frontEnd => frontEnd.FrontEndId == pid) is { } earlier)
            {
                KillFrontEnd(earlier);
            }

            _liveFrontEnds.Add(new SimulatedFrontEnd(pid, ++_lastIncarnation));
            _allFrontEnds.Add(_liveFrontEnds[^1]);
            _groupChanges.Add(new GroupChange.Join(pid, _lastIncarnation, ""));
        }

        /// <summary>Of what it has sent each other one gets some beginning.</summary>
        private void KillFrontEnd(SimulatedFrontEnd frontEnd)
        {
            _liveFrontEnds.Remove(frontEnd);
            _unreportedCrashes.Add(frontEnd.Incarnation);
            foreach (var (key, channel) in _channels.ToList())
            {
                if (key.To == frontEnd.Incarnation)
                {
                    _channels.Remove(key);
                }
                else if (key.From == frontEnd.Incarnation)
                {
                    _channels[key] = new(channel.Take(_random.Next(channel.Count + 1)));
                }
            }
        }

        private void ReportCrash(long incarnation)
        {
            _unreportedCrashes.Remove(incarnation);
            _groupChanges.Add(new GroupChange.Leave(incarnation));
        }

        private void ApplyGroupChanges(SimulatedFrontEnd frontEnd, int targetCount)
        {
            var joined = false;
            while (frontEnd.AppliedChangeCount < targetCount)
            {
                frontEnd.Group.Apply(_groupChanges[frontEnd.AppliedChangeCount++]);
                joined |= frontEnd.Group.LiveMembers.ContainsValue(frontEnd.Incarnation);
            }

            var isMember = frontEnd.Group.LiveMembers.ContainsValue(frontEnd.Incarnation);
            if (
                !isMember
                && (
                    joined
                    || _groupChanges
                        .Take(frontEnd.AppliedChangeCount)
                        .Any(change => change is GroupChange.Join join && join.Incarnation == frontEnd.Incarnation)
                )
            )
            {
                KillFrontEnd(frontEnd); // It is out, and comes again as another run.
                return;
            }

            frontEnd.Multicast.UpdateMembership(frontEnd.Group);
            CollectOutput(frontEnd);
        }

        private bool TryTransmit(long from, long to)
        {
            if (
                _liveFrontEnds.Find(frontEnd => frontEnd.Incarnation == to) is not { } receiver
                || !_channels.TryGetValue((from, to), out var channel)
                || !channel.TryDequeue(out var message)
            )
            {
                return false;
            }

            receiver.Multicast.Receive(from, message.View, message.Message);
            CollectOutput(receiver);
            return true;
        }

        private void CollectOutput(SimulatedFrontEnd frontEnd)
        {
            var multicast = frontEnd.Multicast;
            var position = (multicast.Raffle?.RequestCount ?? 0) - multicast.Delivered.Count;
            multicast.Delivered.ForEach(timestamp => frontEnd.DeliveryLog[++position] = timestamp);
            multicast.Delivered.Clear();
            foreach (var other in _liveFrontEnds.Where(other => other != frontEnd))
            {
                if (!_channels.TryGetValue((frontEnd.Incarnation, other.Incarnation), out var channel))
                {
                    _channels[(frontEnd.Incarnation, other.Incarnation)] = channel = [];
                }

                multicast.Outbox.ForEach(channel.Enqueue);
            }

            multicast.Outbox.Clear();
            if (multicast.PendingChange is { } change && !_groupChanges.Contains(change))
            {
                _groupChanges.Add(change);
            }
        }

        private void AssertInvariants()
        {
            var delivered = _allFrontEnds.SelectMany(frontEnd => frontEnd.DeliveryLog.Values).ToHashSet();
            foreach (var frontEnd in _liveFrontEnds)
            {
                Assert.True(
                    frontEnd.Multicast.Raffle is not null,
                    $"seed {seed}: run {frontEnd.Incarnation} never learnt what was before it"
                );
                Assert.True(
                    frontEnd.Multicast.Raffle.RequestCount == _liveFrontEnds[0].Multicast.Raffle!.RequestCount,
                    $"seed {seed}: counts {string.Join(' ', _liveFrontEnds.Select(other => other.Multicast.Raffle?.RequestCount))}"
                );
                Assert.True(
                    frontEnd.Multicast.Raffle.Entries.SequenceEqual(_liveFrontEnds[0].Multicast.Raffle!.Entries),
                    $"seed {seed}: other entries"
                );
                Assert.True(
                    frontEnd.DeliveryLog.All(entry =>
                        !_liveFrontEnds[0].DeliveryLog.TryGetValue(entry.Key, out var timestamp)
                        || timestamp == entry.Value
                    ),
                    $"seed {seed}: another order"
                );
                Assert.True(
                    frontEnd
                        .DeliveryLog.OrderBy(entry => entry.Key)
                        .Select(entry => entry.Value)
                        .SequenceEqual(frontEnd.DeliveryLog.Values.Order()),
                    $"seed {seed}: not in the order of the stamps"
                );
                Assert.True(
                    frontEnd.SubmittedRequests.All(delivered.Contains),
                    $"seed {seed}: a request of run {frontEnd.Incarnation} is lost"
                );
            }
        }
    }
}
