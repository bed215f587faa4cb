using Ordo.Primitives;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Tests;

/// <summary>Tests the state machine that Olympics shares with the primary-based sequencer.</summary>
public sealed class TotallyOrderedMulticastTests
{
    [Fact]
    public void A_message_is_held_back_until_every_member_has_acknowledged_it()
    {
        var (first, second, third) = (
            CreateMember(0, groupSize: 3),
            CreateMember(1, groupSize: 3),
            CreateMember(2, groupSize: 3)
        );
        var message = first.Multicast("a");

        first.ReceiveAck(second.ReceiveMessage(message));
        Assert.Empty(DeliverAll(first));

        first.ReceiveAck(third.ReceiveMessage(message));
        Assert.Equal(["a"], DeliverAll(first));
    }

    [Fact]
    public void Concurrent_messages_are_delivered_in_the_order_of_their_senders()
    {
        var (first, second) = (CreateMember(0, groupSize: 2), CreateMember(1, groupSize: 2));
        var fromSecond = second.Multicast("b");
        var fromFirst = first.Multicast("a");

        var ackOfFirst = first.ReceiveMessage(fromSecond);
        Assert.Empty(DeliverAll(first));
        first.ReceiveAck(second.ReceiveMessage(fromFirst));
        second.ReceiveAck(ackOfFirst);

        Assert.Equal(["a", "b"], DeliverAll(first));
        Assert.Equal(["a", "b"], DeliverAll(second));
    }

    [Fact]
    public void A_duplicate_is_acknowledged_but_not_delivered_again()
    {
        var message = CreateMember(0, groupSize: 2).Multicast("a");
        var receiver = CreateMember(1, groupSize: 2);
        receiver.ReceiveMessage(message);
        Assert.Equal(["a"], DeliverAll(receiver));

        Assert.Equal(message.Timestamp, receiver.ReceiveMessage(message).MessageTimestamp);
        Assert.Empty(DeliverAll(receiver));
    }

    [Fact]
    public void A_removed_member_no_longer_blocks_delivery()
    {
        var member = CreateMember(0, groupSize: 2);
        member.Multicast("a");
        Assert.Empty(DeliverAll(member));

        member.RemoveMember(1);
        Assert.Equal(["a"], DeliverAll(member));
    }

    [Fact]
    public void Total_order_holds_despite_restarts_and_broken_channels()
    {
        foreach (var seed in TestSeed.GetSeeds(0, TestRun.ChooseRoundCountByTier(defaultTier: 200, higherTiers: 3000)))
        {
            Assert.True(new SimulatedNetwork(seed, reorders: false).RunAndCheckTotalOrder(), $"Seed {seed} failed.");
        }
    }

    [Fact]
    public void Channels_that_reorder_break_the_algorithm()
    {
        var seeds = Enumerable.Range(0, 20);
        Assert.Contains(seeds, seed => !new SimulatedNetwork((ulong)seed, reorders: true).RunAndCheckTotalOrder());
    }

    private static TotallyOrderedMulticast<string> CreateMember(
        int self,
        int groupSize,
        MulticastState<string>? state = null
    ) => new(Enumerable.Range(0, groupSize), self, state);

    private static List<string> DeliverAll(TotallyOrderedMulticast<string> member)
    {
        var payloads = new List<string>();
        while (member.TryDeliver(out var message))
        {
            payloads.Add(message.Payload);
        }

        return payloads;
    }

    private sealed class SimulatedNetwork(ulong seed, bool reorders)
    {
        private const int GroupSize = 3;

        private readonly SeededRandom _random = new(seed);
        private readonly List<TotallyOrderedMulticast<string>> _members =
        [
            .. MemberIds.Select(n => CreateMember(n, GroupSize)),
        ];
        private readonly List<List<string>> _deliveredByMember = [.. MemberIds.Select(_ => new List<string>())];
        private readonly Dictionary<(int From, int To), List<object>> _channels = MemberIds
            .SelectMany(from => GetOtherMembers(from).Select(to => (from, to)))
            .ToDictionary(pair => pair, _ => new List<object>());

        private static IEnumerable<int> MemberIds => Enumerable.Range(0, GroupSize);

        public bool RunAndCheckTotalOrder()
        {
            var sent = new List<MulticastMessage<string>>();
            for (var step = 0; step < 200; step++)
            {
                var member = _random.Next(GroupSize);
                var other = GetOtherMembers(member).ElementAt(_random.Next(GroupSize - 1));
                switch (_random.Next(20))
                {
                    case < 3:
                        sent.Add(_members[member].Multicast($"message {step}"));
                        SendToOthers(member, sent[^1]);
                        break;
                    case 3:
                        _members[member] = CreateMember(member, GroupSize, _members[member].GetState());
                        Reconnect(member, other);
                        break;
                    default:
                        Transmit(member, other);
                        break;
                }
            }

            while (_channels.Values.Any(channel => channel.Count > 0))
            {
                foreach (var (from, to) in _channels.Keys)
                {
                    Transmit(from, to);
                }
            }

            var expected = sent.OrderBy(message => message.Timestamp).Select(message => message.Payload).ToList();
            return _deliveredByMember.TrueForAll(expected.SequenceEqual);
        }

        private static IEnumerable<int> GetOtherMembers(int self) => MemberIds.Where(member => member != self);

        private void SendToOthers(int from, object packet)
        {
            foreach (var to in GetOtherMembers(from))
            {
                _channels[(from, to)].Add(packet);
            }
        }

        private void Reconnect(int from, int to)
        {
            var (messages, acks) = _members[from].GetRetransmissions();
            _channels[(from, to)].Clear();
            _channels[(from, to)].AddRange([.. messages, .. acks]);
        }

        private void Transmit(int from, int to)
        {
            var channel = _channels[(from, to)];
            if (channel.Count == 0)
            {
                return;
            }

            var index = reorders ? _random.Next(channel.Count) : 0;
            var packet = channel[index];
            channel.RemoveAt(index);
            if (packet is MulticastMessage<string> message)
            {
                SendToOthers(to, _members[to].ReceiveMessage(message));
            }
            else
            {
                _members[to].ReceiveAck((MulticastAck)packet);
            }

            _deliveredByMember[to].AddRange(DeliverAll(_members[to]));
        }
    }
}
