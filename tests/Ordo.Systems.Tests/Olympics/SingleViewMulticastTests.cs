using Ordo.Primitives;
using Ordo.Systems.Olympics.Core;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Tests.Olympics;

/// <summary>
/// Simulates the multicast with random message delays and crashes. The group's member list, called a view, stays the
/// same throughout.
/// </summary>
[Tier(TestTier.Integration)]
public sealed class SingleViewMulticastTests
{
    [Fact]
    public void Members_deliver_in_the_same_order_despite_crashes()
    {
        foreach (var seed in TestSeed.GetSeeds(0, TestRun.ChooseCount(usual: 500, exhaustive: 3000)))
        {
            new ViewMulticastSimulation(seed).Run();
        }
    }

    private sealed class ViewMulticastSimulation
    {
        private readonly ulong _seed;
        private readonly SeededRandom _random;
        private readonly int _memberCount;
        private readonly List<SingleViewMulticast> _members = [];
        private readonly List<List<LamportTimestamp>> _deliveredTimestampsByMember = [];
        private readonly List<LamportTimestamp> _submittedRequestTimestamps = [];
        private readonly Dictionary<(int From, int To), Queue<GroupMessage?>> _messageQueuesByLink = [];
        private readonly HashSet<int> _crashedMemberIds = [];

        public ViewMulticastSimulation(ulong seed)
        {
            (_seed, _random) = (seed, new SeededRandom(seed));
            _memberCount = 2 + _random.Next(4);
            for (var pid = 0; pid < _memberCount; pid++)
            {
                _members.Add(new SingleViewMulticast([.. Enumerable.Range(0, _memberCount)], pid));
                _deliveredTimestampsByMember.Add([]);
                for (var other = 0; other < _memberCount; other++)
                {
                    _messageQueuesByLink[(pid, other)] = [];
                }
            }
        }

        private IEnumerable<int> LiveMemberIds =>
            Enumerable.Range(0, _memberCount).Where(pid => !_crashedMemberIds.Contains(pid));

        public void Run()
        {
            for (var step = 0; step < 300; step++)
            {
                switch (_random.Next(20))
                {
                    case < 6:
                        var pid = PickRandom(LiveMemberIds);
                        var count = 1 + _random.Next(3);
                        var timestamp = _members[pid].MulticastRequests(count);
                        _submittedRequestTimestamps.AddRange(
                            Enumerable.Range(0, count).Select(index => timestamp with { Time = timestamp.Time + index })
                        );
                        RecordDeliveriesAndSendOutbox(pid);
                        break;
                    case 6 when _crashedMemberIds.Count < _memberCount - 1 && _random.NextBool(0.15):
                        KillMember(PickRandom(LiveMemberIds));
                        break;
                    default:
                        DeliverNextMessage(PickRandom(Enumerable.Range(0, _memberCount)), PickRandom(LiveMemberIds));
                        break;
                }
            }

            while (
                _messageQueuesByLink.Any(channel =>
                    channel.Value.Count > 0 && !_crashedMemberIds.Contains(channel.Key.To)
                )
            )
            {
                foreach (var (from, to) in _messageQueuesByLink.Keys)
                {
                    DeliverNextMessage(from, to);
                }
            }

            AssertInvariants();
        }

        /// <summary>
        /// Crashes a member. Each peer still receives the first N messages that were in flight from the member, where N
        /// is random. The peer then detects the crash.
        /// </summary>
        private void KillMember(int pid)
        {
            _crashedMemberIds.Add(pid);
            foreach (var other in LiveMemberIds)
            {
                var channel = _messageQueuesByLink[(pid, other)];
                var inFlight = channel.Take(_random.Next(channel.Count + 1)).ToList();
                channel.Clear();
                inFlight.ForEach(channel.Enqueue);
                channel.Enqueue(null);
            }
        }

        private void DeliverNextMessage(int from, int to)
        {
            if (
                from == to
                || _crashedMemberIds.Contains(to)
                || !_messageQueuesByLink[(from, to)].TryDequeue(out var message)
            )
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

            RecordDeliveriesAndSendOutbox(to);
        }

        private void RecordDeliveriesAndSendOutbox(int pid)
        {
            var machine = _members[pid];
            _deliveredTimestampsByMember[pid].AddRange(machine.Delivered);
            machine.Delivered.Clear();
            foreach (var other in LiveMemberIds.Where(other => other != pid))
            {
                machine.Outbox.ForEach(_messageQueuesByLink[(pid, other)].Enqueue);
            }

            machine.Outbox.Clear();
        }

        private void AssertInvariants()
        {
            var longest = _deliveredTimestampsByMember[LiveMemberIds.First()];
            Assert.True(longest.SequenceEqual(longest.Order()), $"seed {_seed}: delivery is not in timestamp order");
            foreach (var pid in Enumerable.Range(0, _memberCount))
            {
                Assert.True(
                    longest
                        .Take(_deliveredTimestampsByMember[pid].Count)
                        .SequenceEqual(_deliveredTimestampsByMember[pid]),
                    $"seed {_seed}: member {pid} delivered in a different order"
                );
                Assert.True(
                    _crashedMemberIds.Contains(pid) || _deliveredTimestampsByMember[pid].Count == longest.Count,
                    $"seed {_seed}: member {pid} missed requests"
                );
            }

            Assert.True(
                _submittedRequestTimestamps
                    .Where(timestamp => !_crashedMemberIds.Contains(timestamp.Sender))
                    .All(longest.Contains),
                $"seed {_seed}: a request of a live member was lost"
            );
        }

        private int PickRandom(IEnumerable<int> candidates) => candidates.ElementAt(_random.Next(candidates.Count()));
    }
}
