using System.Diagnostics.CodeAnalysis;

namespace Ordo.Systems.Shared.Core;

/// <summary>One member's part in Lamport's totally ordered multicast.</summary>
/// <remarks>
/// <para>
/// See Leslie Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", CACM 21(7), 1978. A sender
/// stamps each message with its logical clock and sends it to all members. Each member puts the message in a hold-back
/// queue that is ordered by timestamp, and sends an acknowledgment to all members. A member delivers the head of its
/// queue once every member has acknowledged it.
/// </para>
/// <para>
/// Once every member has acknowledged a message, no message with a smaller timestamp can arrive. A member that
/// acknowledges a message has advanced its clock past the message's time, so whatever it multicasts later has a larger
/// timestamp. Whatever it multicast before has already arrived, because channels are FIFO. For the same reason one
/// acknowledgment covers all earlier messages of the same sender, and a message counts as its sender's own
/// acknowledgment.
/// </para>
/// <para>
/// The caller must send the results of <see cref="StampAndEnqueueOwnMessage"/> and <see cref="ReceiveMessage"/> to
/// every other member. The channels must not reorder or skip messages, but duplicates are harmless.
/// </para>
/// <para>
/// The algorithm tolerates no failure: nothing is delivered while any member is down. The caller must limit the length
/// of the queue, by not multicasting while too many of its own messages are held back.
/// </para>
/// </remarks>
/// <typeparam name="T">The application's payload.</typeparam>
internal sealed class TotallyOrderedMulticast<T>
{
    private readonly int _selfId;
    private readonly SortedSet<int> _memberIds;
    private readonly SortedSet<MulticastMessage<T>> _holdBackQueue = new(
        Comparer<MulticastMessage<T>>.Create((left, right) => left.Timestamp.CompareTo(right.Timestamp))
    );

    /// <summary>
    /// For each pair of member and sender, the Lamport time of the sender's latest message that the member has
    /// acknowledged.
    /// </summary>
    private readonly Dictionary<(int Member, int Sender), long> _latestAcknowledgedTimes = [];

    /// <summary>Creates a member.</summary>
    /// <param name="members">The IDs of all members, including this one.</param>
    /// <param name="self">The ID of this member.</param>
    /// <param name="initialClock">The initial value of the logical clock.</param>
    public TotallyOrderedMulticast(IEnumerable<int> members, int self, long initialClock = 0)
    {
        _selfId = self;
        _memberIds = [.. members];
        if (!_memberIds.Contains(self))
        {
            throw new ArgumentException($"Member {self} is not in the list of members.", nameof(members));
        }

        LamportClock = initialClock;
    }

    /// <summary>The logical clock.</summary>
    public long LamportClock { get; private set; }

    /// <summary>The messages that were received but not yet delivered, in timestamp order.</summary>
    public IReadOnlyCollection<MulticastMessage<T>> HoldBackQueue => _holdBackQueue;

    /// <summary>Stamps a new message and queues it here.</summary>
    /// <returns>The message to send to every other member.</returns>
    public MulticastMessage<T> StampAndEnqueueOwnMessage(T payload)
    {
        LamportClock++;
        var message = new MulticastMessage<T>(new LamportTimestamp(LamportClock, _selfId), payload);
        AddToHoldBackQueue(message);
        return message;
    }

    /// <summary>Queues another member's message, unless it was received before.</summary>
    /// <returns>The acknowledgment to send to every other member.</returns>
    public MulticastAck ReceiveMessage(MulticastMessage<T> message)
    {
        if (!HasAcknowledged(_selfId, message.Timestamp))
        {
            AdvanceClock(message.Timestamp.Time);
            AddToHoldBackQueue(message);
        }

        return new MulticastAck(_selfId, LamportClock, message.Timestamp);
    }

    /// <summary>Records another member's acknowledgment, which may arrive before the message itself.</summary>
    public void ReceiveAck(MulticastAck ack)
    {
        if (ack.Member != _selfId && !HasAcknowledged(ack.Member, ack.MessageTimestamp))
        {
            AdvanceClock(ack.LamportClock);
            RecordAck(ack.Member, ack.MessageTimestamp);
        }
    }

    /// <summary>Removes the head of the queue if every member has acknowledged it.</summary>
    /// <returns>Whether a message was delivered. Call this after every input, until it returns false.</returns>
    public bool TryDeliver([NotNullWhen(true)] out MulticastMessage<T>? message)
    {
        if (_holdBackQueue.Min is { } head && _memberIds.All(member => HasAcknowledged(member, head.Timestamp)))
        {
            _holdBackQueue.Remove(head);
            message = head;
            return true;
        }

        message = null;
        return false;
    }

    /// <summary>Returns whether a member is known to have received a message.</summary>
    public bool HasAcknowledged(int member, LamportTimestamp message) =>
        _latestAcknowledgedTimes.GetValueOrDefault((member, message.Sender)) >= message.Time;

    /// <summary>Stops waiting for a member's acknowledgments.</summary>
    /// <remarks>
    /// This is not part of Lamport's algorithm. Before it calls <see cref="TryDeliver"/> again, the caller must make
    /// sure that all remaining members have received the same messages of the removed member.
    /// </remarks>
    public void RemoveMember(int member) => _memberIds.Remove(member);

    private void AdvanceClock(long received) => LamportClock = checked(Math.Max(LamportClock, received) + 1);

    private void AddToHoldBackQueue(MulticastMessage<T> message)
    {
        _holdBackQueue.Add(message);
        RecordAck(message.Timestamp.Sender, message.Timestamp);
        RecordAck(_selfId, message.Timestamp);
    }

    private void RecordAck(int member, LamportTimestamp message)
    {
        if (!HasAcknowledged(member, message))
        {
            _latestAcknowledgedTimes[(member, message.Sender)] = message.Time;
        }
    }
}
