using Ordo.Primitives;
using Ordo.Systems.Core;

namespace Ordo.Olympics.Tests;

/// <summary>Tests the state machine that Olympics shares with the primary-based sequencer.</summary>
public sealed class TotallyOrderedMulticastTests
{
    [Fact]
    public void A_message_is_held_back_until_every_member_has_acknowledged_it()
    {
        var (first, second, third) = (Member(0, of: 3), Member(1, of: 3), Member(2, of: 3));
        var message = first.Multicast("a");

        first.ReceiveAck(second.ReceiveMessage(message));
        Assert.Empty(Deliver(first));

        first.ReceiveAck(third.ReceiveMessage(message));
        Assert.Equal(["a"], Deliver(first));
    }

    [Fact]
    public void Concurrent_messages_are_delivered_in_the_order_of_their_senders()
    {
        var (first, second) = (Member(0, of: 2), Member(1, of: 2));
        var fromSecond = second.Multicast("b");
        var fromFirst = first.Multicast("a");

        var ackOfFirst = first.ReceiveMessage(fromSecond);
        Assert.Empty(Deliver(first));
        first.ReceiveAck(second.ReceiveMessage(fromFirst));
        second.ReceiveAck(ackOfFirst);

        Assert.Equal(["a", "b"], Deliver(first));
        Assert.Equal(["a", "b"], Deliver(second));
    }

    [Fact]
    public void A_duplicate_is_acknowledged_but_not_delivered_again()
    {
        var message = Member(0, of: 2).Multicast("a");
        var receiver = Member(1, of: 2);
        receiver.ReceiveMessage(message);
        Assert.Equal(["a"], Deliver(receiver));

        Assert.Equal(message.Timestamp, receiver.ReceiveMessage(message).Message);
        Assert.Empty(Deliver(receiver));
    }

    [Fact]
    public void A_removed_member_no_longer_blocks_delivery()
    {
        var member = Member(0, of: 2);
        member.Multicast("a");
        Assert.Empty(Deliver(member));

        member.RemoveMember(1);
        Assert.Equal(["a"], Deliver(member));
    }

    [Fact]
    public void All_members_deliver_every_message_in_one_order_despite_restarts_and_broken_channels()
    {
        foreach (var seed in TestSeed.Range(0, TestRun.Rounds(defaultTier: 200, higherTiers: 3000)))
        {
            Assert.True(new Network(seed, reorders: false).DeliversInOneOrder(), $"Seed {seed} failed.");
        }
    }

    [Fact]
    public void Channels_that_reorder_break_the_algorithm()
    {
        var seeds = Enumerable.Range(0, 20);
        Assert.Contains(seeds, seed => !new Network((ulong)seed, reorders: true).DeliversInOneOrder());
    }

    private static TotallyOrderedMulticast<string> Member(int self, int of, MulticastState<string>? state = null) =>
        new(Enumerable.Range(0, of), self, state);

    private static List<string> Deliver(TotallyOrderedMulticast<string> member)
    {
        var payloads = new List<string>();
        while (member.TryDeliver(out var message))
        {
            payloads.Add(message.Payload);
        }

        return payloads;
    }

    private sealed class Network(ulong seed, bool reorders)
    {
        private const int Size = 3;

        private readonly SeededRandom _random = new(seed);
        private readonly List<TotallyOrderedMulticast<string>> _members = [.. Everyone.Select(n => Member(n, Size))];
        private readonly List<List<string>> _delivered = [.. Everyone.Select(_ => new List<string>())];
        private readonly Dictionary<(int From, int To), List<object>> _channels = Everyone
            .SelectMany(from => Others(from).Select(to => (from, to)))
            .ToDictionary(pair => pair, _ => new List<object>());

        private static IEnumerable<int> Everyone => Enumerable.Range(0, Size);

        public bool DeliversInOneOrder()
        {
            var sent = new List<MulticastMessage<string>>();
            for (var step = 0; step < 200; step++)
            {
                var member = _random.Below(Size);
                var other = Others(member).ElementAt(_random.Below(Size - 1));
                switch (_random.Below(20))
                {
                    case < 3:
                        sent.Add(_members[member].Multicast($"message {step}"));
                        SendToOthers(member, sent[^1]);
                        break;
                    case 3:
                        _members[member] = Member(member, Size, _members[member].GetState());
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
            return _delivered.TrueForAll(expected.SequenceEqual);
        }

        private static IEnumerable<int> Others(int self) => Everyone.Where(member => member != self);

        private void SendToOthers(int from, object packet)
        {
            foreach (var to in Others(from))
            {
                _channels[(from, to)].Add(packet);
            }
        }

        private void Reconnect(int from, int to)
        {
            var (messages, acks) = _members[from].Retransmission();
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

            var index = reorders ? _random.Below(channel.Count) : 0;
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

            _delivered[to].AddRange(Deliver(_members[to]));
        }
    }
}
