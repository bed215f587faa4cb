using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Sequencer.Core;

/// <summary>A server. It delivers IDs in the order 1, 2, 3, ..., even if they arrive out of order.</summary>
/// <remarks>To deliver an ID, the server stores it durably as the last delivered ID and then acknowledges it.</remarks>
/// <param name="records">The persisted records.</param>
internal sealed class DeliveryServerNode(IReadOnlyList<byte[]> records) : INode<SequencerMessage>
{
    public const int MaxHoldBackQueueLength = 1024;

    /// <summary>The broadcasts that arrived early, ordered by their first IDs.</summary>
    private readonly PriorityQueue<SequencerMessage, long> _holdBackQueue = new();

    /// <summary>The last ID that was delivered, or 0.</summary>
    public long LastDeliveredId { get; private set; } = LastIdRecord.Read(records);

    public Instant NextTickAt => Instant.DistantFuture;

    public void Receive(Address from, SequencerMessage message, Instant now, Effects<SequencerMessage> effects)
    {
        if (message.Kind == SequencerMessageKind.Broadcast)
        {
            _holdBackQueue.Enqueue(message, message.FirstId);
            DeliverInOrder(effects);
        }

        // Dropping early IDs is safe, because the sequencer resends whatever remains unacknowledged.
        if (_holdBackQueue.Count > MaxHoldBackQueueLength)
        {
            _holdBackQueue.Clear();
        }

        effects.Send(from, SequencerMessage.Acknowledgment(LastDeliveredId));
    }

    public void Start(Instant now, Effects<SequencerMessage> effects) { }

    public void OnDisconnected(Address peer, Instant now, Effects<SequencerMessage> effects) { }

    public void Tick(Instant now, Effects<SequencerMessage> effects) { }

    public IReadOnlyList<string> DescribeState() =>
        [$"delivered {LastDeliveredId}", $"held back {_holdBackQueue.Count}"];

    private void DeliverInOrder(Effects<SequencerMessage> effects)
    {
        while (_holdBackQueue.TryPeek(out var lowest, out _) && lowest.FirstId <= LastDeliveredId + 1)
        {
            _holdBackQueue.Dequeue();
            var isDuplicate = lowest.LastId <= LastDeliveredId;
            if (!isDuplicate)
            {
                LastDeliveredId = lowest.LastId;
                effects.PersistSnapshot(LastIdRecord.Encode(LastDeliveredId));
            }
        }
    }
}
