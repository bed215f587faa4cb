using Ordo.Olympics.Core;
using Ordo.Primitives;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Tests;

/// <summary>Front-ends that take requests, over channels of any speed, while some of them die.</summary>
public sealed class ViewMulticastTests
{
    [Fact]
    public void Members_deliver_in_the_same_order_despite_crashes()
    {
        foreach (var seed in TestSeed.GetSeeds(0, TestRun.ChooseRoundCountByTier(defaultTier: 500, higherTiers: 3000)))
        {
            new Simulation(seed).Run();
        }
    }

    private sealed class Simulation
    {
        private readonly ulong _seed;
        private readonly SeededRandom _random;
        private readonly int _memberCount;
        private readonly List<ViewMulticast> _members = [];
        private readonly List<List<LamportTimestamp>> _deliveredByMember = [];
        private readonly List<LamportTimestamp> _submittedRequests = [];
        private readonly Dictionary<(int From, int To), Queue<GroupMessage?>> _channels = [];
        private readonly HashSet<int> _crashedMembers = [];

        public Simulation(ulong seed)
        {
            (_seed, _random) = (seed, new SeededRandom(seed));
            _memberCount = 2 + _random.Next(4);
            for (var pid = 0; pid < _memberCount; pid++)
            {
                _members.Add(new ViewMulticast([.. Enumerable.Range(0, _memberCount)], pid));
                _deliveredByMember.Add([]);
                for (var other = 0; other < _memberCount; other++)
                {
                    _channels[(pid, other)] = [];
                }
            }
        }

        private IEnumerable<int> LiveMembers =>
            Enumerable.Range(0, _memberCount).Where(pid => !_crashedMembers.Contains(pid));

        public void Run()
        {
            for (var step = 0; step < 300; step++)
            {
                switch (_random.Next(20))
                {
                    case < 6:
                        var pid = PickRandom(LiveMembers);
                        var count = 1 + _random.Next(3);
                        var timestamp = _members[pid].MulticastRequests(count);
                        _submittedRequests.AddRange(
                            Enumerable.Range(0, count).Select(index => timestamp with { Time = timestamp.Time + index })
                        );
                        CollectOutput(pid);
                        break;
                    case 6 when _crashedMembers.Count < _memberCount - 1 && _random.NextBool(0.15):
                        KillMember(PickRandom(LiveMembers));
                        break;
                    default:
                        Transmit(PickRandom(Enumerable.Range(0, _memberCount)), PickRandom(LiveMembers));
                        break;
                }
            }

            while (_channels.Any(channel => channel.Value.Count > 0 && !_crashedMembers.Contains(channel.Key.To)))
            {
                foreach (var (from, to) in _channels.Keys)
                {
                    Transmit(from, to);
                }
            }

            AssertInvariants();
        }

        /// <summary>
        /// A front-end ends: of what it has sent each other one gets some beginning, and then sees the channel end.
        /// </summary>
        private void KillMember(int pid)
        {
            _crashedMembers.Add(pid);
            foreach (var other in LiveMembers)
            {
                var channel = _channels[(pid, other)];
                var inFlight = channel.Take(_random.Next(channel.Count + 1)).ToList();
                channel.Clear();
                inFlight.ForEach(channel.Enqueue);
                channel.Enqueue(null);
            }
        }

        private void Transmit(int from, int to)
        {
            if (from == to || _crashedMembers.Contains(to) || !_channels[(from, to)].TryDequeue(out var message))
            {
                return;
            }

            if (message is null)
            {
                _members[to].OnMemberFailed(from);
            }
            else
            {
                _members[to].Receive(from, message);
            }

            CollectOutput(to);
        }

        private void CollectOutput(int pid)
        {
            var machine = _members[pid];
            _deliveredByMember[pid].AddRange(machine.Delivered);
            machine.Delivered.Clear();
            foreach (var other in LiveMembers.Where(other => other != pid))
            {
                machine.Outbox.ForEach(_channels[(pid, other)].Enqueue);
            }

            machine.Outbox.Clear();
        }

        private void AssertInvariants()
        {
            var longest = _deliveredByMember[LiveMembers.First()];
            Assert.True(longest.SequenceEqual(longest.Order()), $"seed {_seed}: not in the order of the stamps");
            foreach (var pid in Enumerable.Range(0, _memberCount))
            {
                Assert.True(
                    longest.Take(_deliveredByMember[pid].Count).SequenceEqual(_deliveredByMember[pid]),
                    $"seed {_seed}: {pid} has another order"
                );
                Assert.True(
                    _crashedMembers.Contains(pid) || _deliveredByMember[pid].Count == longest.Count,
                    $"seed {_seed}: {pid} lacks some"
                );
            }

            Assert.True(
                _submittedRequests
                    .Where(timestamp => !_crashedMembers.Contains(timestamp.Sender))
                    .All(longest.Contains),
                $"seed {_seed}: a request of the living is lost"
            );
        }

        private int PickRandom(IEnumerable<int> candidates) => candidates.ElementAt(_random.Next(candidates.Count()));
    }
}
