namespace Ordo.Systems.Labs.Transfer.Core;

/// <summary>
/// Holds consecutive data messages, starting with the oldest that is not acknowledged, and chooses which to send. This
/// is selective repeat. With a capacity of one, it is stop-and-wait.
/// </summary>
internal sealed class SendWindow(int capacity)
{
    /// <summary>
    /// A message counts as lost once a message arrives that was sent this many transmissions later. The margin
    /// tolerates some reordering.
    /// </summary>
    private const int ReorderingThreshold = 3;

    private readonly List<Slot> _slots = [];
    private readonly CongestionWindow _congestion = new(capacity);
    private long _transmissionCount;
    private long _transmissionCountAtLastLoss;

    private enum SlotState
    {
        Queued,
        InFlight,
        Received,
    }

    public bool IsEmpty => _slots.Count == 0;

    public bool IsFull => _slots.Count == capacity;

    public void Add(DataMessage message) => _slots.Add(new Slot(message));

    /// <summary>Returns as many new or lost messages as the congestion window allows, oldest first.</summary>
    public List<Message> Transmit()
    {
        var allowance = _congestion.Size - _slots.Count(slot => slot.State == SlotState.InFlight);
        List<Message> messages = [];
        foreach (var slot in _slots.Where(slot => slot.State == SlotState.Queued).Take(allowance))
        {
            slot.State = SlotState.InFlight;
            slot.Transmission = ++_transmissionCount;
            messages.Add(slot.Message);
        }

        return messages;
    }

    /// <summary>Returns false if the acknowledgment says nothing new, or covers an unsent message.</summary>
    public bool Acknowledge(DataAck ack)
    {
        var newestSent = _slots.FindLast(slot => slot.Transmission is not null)?.Message.SequenceNumber;
        if (ack.NextSequenceNumber > newestSent + 1 || ack.EarlySequenceNumber > newestSent)
        {
            return false;
        }

        var received = _slots.FindAll(slot => slot.State != SlotState.Received && slot.IsCoveredBy(ack));
        foreach (var slot in received)
        {
            slot.State = SlotState.Received;
            _congestion.OnMessageAcknowledged();
        }

        if (received.Max(slot => slot.Transmission) is { } newestReceived)
        {
            QueueOvertakenMessages(newestReceived);
        }

        var removedCount = _slots.RemoveAll(slot => slot.Message.SequenceNumber < ack.NextSequenceNumber);
        return received.Count > 0 || removedCount > 0;
    }

    /// <summary>Treats every message in flight as lost.</summary>
    public void OnTimeout()
    {
        _congestion.OnTimeout();
        foreach (var slot in _slots.Where(slot => slot.State == SlotState.InFlight))
        {
            slot.State = SlotState.Queued;
        }
    }

    private void QueueOvertakenMessages(long newestReceived)
    {
        var newestLost = newestReceived - ReorderingThreshold;
        foreach (var slot in _slots.Where(slot => slot.State == SlotState.InFlight && slot.Transmission <= newestLost))
        {
            slot.State = SlotState.Queued;

            // Losses in the same round trip have the same cause, so they shrink the congestion window only once.
            if (slot.Transmission > _transmissionCountAtLastLoss)
            {
                _congestion.OnLoss();
                _transmissionCountAtLastLoss = _transmissionCount;
            }
        }
    }

    private sealed class Slot(DataMessage message)
    {
        public DataMessage Message => message;

        public SlotState State { get; set; }

        /// <summary>The position of the message's latest copy among all transmissions, if it was sent.</summary>
        public long? Transmission { get; set; }

        public bool IsCoveredBy(DataAck ack) =>
            message.SequenceNumber < ack.NextSequenceNumber || message.SequenceNumber == ack.EarlySequenceNumber;
    }
}
