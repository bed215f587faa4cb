using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Tests.Shared;

/// <summary>
/// Tests Lamport's totally ordered multicast. Olympics and <c>ordo systems primary</c> share this implementation.
/// </summary>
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
        var message = first.StampAndEnqueueOwnMessage("a");

        first.ReceiveAck(second.ReceiveMessage(message));
        Assert.Empty(DrainDeliverableMessages(first));

        first.ReceiveAck(third.ReceiveMessage(message));
        Assert.Equal(["a"], DrainDeliverableMessages(first));
    }

    [Fact]
    public void Concurrent_messages_are_delivered_in_the_order_of_their_senders()
    {
        var (first, second) = (CreateMember(0, groupSize: 2), CreateMember(1, groupSize: 2));
        var fromSecond = second.StampAndEnqueueOwnMessage("b");
        var fromFirst = first.StampAndEnqueueOwnMessage("a");

        var ackOfFirst = first.ReceiveMessage(fromSecond);
        Assert.Empty(DrainDeliverableMessages(first));
        first.ReceiveAck(second.ReceiveMessage(fromFirst));
        second.ReceiveAck(ackOfFirst);

        Assert.Equal(["a", "b"], DrainDeliverableMessages(first));
        Assert.Equal(["a", "b"], DrainDeliverableMessages(second));
    }

    [Fact]
    public void A_duplicate_is_acknowledged_but_not_delivered_again()
    {
        var message = CreateMember(0, groupSize: 2).StampAndEnqueueOwnMessage("a");
        var receiver = CreateMember(1, groupSize: 2);
        receiver.ReceiveMessage(message);
        Assert.Equal(["a"], DrainDeliverableMessages(receiver));

        Assert.Equal(message.Timestamp, receiver.ReceiveMessage(message).MessageTimestamp);
        Assert.Empty(DrainDeliverableMessages(receiver));
    }

    [Fact]
    public void A_removed_member_no_longer_blocks_delivery()
    {
        var member = CreateMember(0, groupSize: 2);
        member.StampAndEnqueueOwnMessage("a");
        Assert.Empty(DrainDeliverableMessages(member));

        member.RemoveMember(1);
        Assert.Equal(["a"], DrainDeliverableMessages(member));
    }

    [Fact]
    public void Total_order_holds_despite_message_delays()
    {
        foreach (var seed in TestSeed.GetSeeds(0, TestRun.ChooseCount(usual: 200, exhaustive: 3000)))
        {
            Assert.True(
                new MulticastGroupSimulation(seed, reorders: false).RunAndCheckTotalOrder(),
                $"Seed {seed} failed."
            );
        }
    }

    [Fact]
    public void Channels_that_reorder_break_the_algorithm()
    {
        var seeds = Enumerable.Range(0, 20);
        Assert.Contains(seeds, seed =>
            !new MulticastGroupSimulation((ulong)seed, reorders: true).RunAndCheckTotalOrder()
        );
    }

    private static TotallyOrderedMulticast<string> CreateMember(int self, int groupSize) =>
        new(Enumerable.Range(0, groupSize), self);

    private static List<string> DrainDeliverableMessages(TotallyOrderedMulticast<string> member)
    {
        var payloads = new List<string>();
        while (member.TryDeliver(out var message))
        {
            payloads.Add(message.Payload);
        }

        return payloads;
    }

    private sealed class MulticastGroupSimulation(ulong seed, bool reorders)
    {
        private const int GroupSize = 3;

        private readonly SeededRandom _random = new(seed);
        private readonly List<TotallyOrderedMulticast<string>> _members =
        [
            .. MemberIds.Select(n => CreateMember(n, GroupSize)),
        ];
        private readonly List<List<string>> _deliveredPayloadsByMember = [.. MemberIds.Select(_ => new List<string>())];
        private readonly Dictionary<(int From, int To), List<object>> _packetQueuesByLink = MemberIds
            .SelectMany(from => GetOtherMemberIds(from).Select(to => (from, to)))
            .ToDictionary(pair => pair, _ => new List<object>());

        private static IEnumerable<int> MemberIds => Enumerable.Range(0, GroupSize);

        public bool RunAndCheckTotalOrder()
        {
            var sent = new List<MulticastMessage<string>>();
            for (var step = 0; step < 200; step++)
            {
                var member = _random.Next(GroupSize);
                var other = GetOtherMemberIds(member).ElementAt(_random.Next(GroupSize - 1));
                switch (_random.Next(20))
                {
                    case < 3:
                        sent.Add(_members[member].StampAndEnqueueOwnMessage($"message {step}"));
                        SendToOthers(member, sent[^1]);
                        break;
                    default:
                        DeliverOnePacket(member, other);
                        break;
                }
            }

            while (_packetQueuesByLink.Values.Any(channel => channel.Count > 0))
            {
                foreach (var (from, to) in _packetQueuesByLink.Keys)
                {
                    DeliverOnePacket(from, to);
                }
            }

            var expected = sent.OrderBy(message => message.Timestamp).Select(message => message.Payload).ToList();
            return _deliveredPayloadsByMember.TrueForAll(expected.SequenceEqual);
        }

        private static IEnumerable<int> GetOtherMemberIds(int self) => MemberIds.Where(member => member != self);

        private void SendToOthers(int from, object packet)
        {
            foreach (var to in GetOtherMemberIds(from))
            {
                _packetQueuesByLink[(from, to)].Add(packet);
            }
        }

        private void DeliverOnePacket(int from, int to)
        {
            var channel = _packetQueuesByLink[(from, to)];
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

            _deliveredPayloadsByMember[to].AddRange(DrainDeliverableMessages(_members[to]));
        }
    }
}
