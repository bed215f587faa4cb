using System.Buffers.Binary;
using Ordo.Primitives;
using Ordo.Transfer.Core.Wire;

namespace Ordo.Transfer.Core.Stream;

/// <summary>The state machine that tracks the received ranges of a stream and schedules acknowledgments.</summary>
/// <remarks>
/// This class stores only offsets, not stream data. Acknowledgments also carry the receiver's replies about files, such
/// as "stored" or "rejected". Each reply is repeated until the sender confirms it.
/// </remarks>
internal sealed class StreamReceiver
{
    private const int MaxPacketsPerAck = 16;

    /// <summary>
    /// The maximum number of separate byte ranges that may wait behind gaps in the stream. Each lost packet creates at
    /// most one gap, so one range per tracked packet is enough.
    /// </summary>
    private const int MaxOutOfOrderRanges = PacketNumberSet.Capacity;

    /// <summary>
    /// The maximum size of an acknowledgment's body, in bytes. The body holds replies about files and the bitmap of
    /// received packets. The whole datagram must fit in 1,232 bytes, which every IPv6 link supports (RFC 8200, §5).
    /// </summary>
    private const int MaxAckBodySize = 1_100;

    /// <summary>
    /// The maximum number of bytes that replies about files may use in one acknowledgment. The remaining space is for
    /// the bitmap of received packets.
    /// </summary>
    private const int MaxReplyBytesPerAck = 600;

    private static readonly TimeSpan MaxAckDelay = TimeSpan.FromMicroseconds(500);

    private static readonly TimeSpan ReplyRetransmitInterval = TimeSpan.FromMilliseconds(200);

    private readonly PacketNumberSet _receivedPackets = new();
    private readonly ByteRangeSet _outOfOrderRanges = new();
    private readonly Queue<byte[]> _unackedReplies = new();
    private readonly byte[] _ackBitmap = new byte[PacketNumberSet.Capacity / 8];
    private readonly long _receiveWindow;
    private long _largestReceivedPacketNumber = -1;
    private Instant _largestPacketReceivedAt;
    private long _leastUnackedPacketNumber;
    private long _firstUnackedReplyIndex;
    private long _advertisedFlowControlLimit;
    private int _packetsSinceAck;
    private Instant _ackDueAt = Instant.DistantFuture;
    private Instant _replyRetransmitAt = Instant.DistantFuture;

    /// <summary>Begins a stream at offset 0.</summary>
    /// <param name="window">The maximum number of bytes that may be buffered but not yet consumed.</param>
    public StreamReceiver(long window, Instant now) =>
        (_receiveWindow, _advertisedFlowControlLimit, LastReceivedAt) = (window, window, now);

    /// <summary>The offset before which every byte has arrived.</summary>
    public long ContiguousOffset { get; private set; }

    /// <summary>The offset before which the data was consumed and its buffer space can be reused.</summary>
    public long ConsumedOffset { get; private set; }

    public Instant LastReceivedAt { get; private set; }

    public long AckedReplyCount => _firstUnackedReplyIndex;

    public bool AreAllRepliesAcked => _unackedReplies.Count == 0;

    /// <summary>
    /// The time at which the next acknowledgment is due. A new packet or reply can make this time earlier.
    /// </summary>
    public Instant NextAckAt => Instant.Min(_ackDueAt, _replyRetransmitAt);

    /// <summary>Records a received packet and schedules its acknowledgment.</summary>
    /// <param name="duplicateBytes">
    /// The number of leading bytes that were already received. The caller must skip them, because their buffer space
    /// may have been reused.
    /// </param>
    /// <returns>True if the caller must copy the remaining payload into the stream buffer.</returns>
    public bool HandlePacket(long number, in DataFrame frame, int size, Instant now, out int duplicateBytes)
    {
        duplicateBytes = (int)Math.Clamp(ContiguousOffset - frame.StreamOffset, 0, size);
        if (
            number
                >= Math.Max(_leastUnackedPacketNumber, frame.LeastUnackedPacketNumber) + PacketNumberSet.UsableCapacity
            || frame.LeastUnackedPacketNumber > number
            || frame.StreamOffset + size > ConsumedOffset + _receiveWindow
        )
        {
            return false;
        }

        var isNew = size > 0 && frame.StreamOffset + size > ContiguousOffset && TryAddRange(frame.StreamOffset, size);
        if (
            size > 0
            && !isNew
            && frame.StreamOffset + size > ContiguousOffset
            && _outOfOrderRanges.RangeCount >= MaxOutOfOrderRanges
        )
        {
            return false;
        }

        LastReceivedAt = now;
        RecordPacketAndScheduleAck(number, frame, now);
        return isNew;
    }

    /// <summary>
    /// Records that the data before an offset has been consumed. Once a quarter of the receive window has been freed,
    /// an acknowledgment is scheduled to tell the sender that it may send more.
    /// </summary>
    public void MarkConsumed(long end, Instant now)
    {
        ConsumedOffset = end;
        if (ConsumedOffset + _receiveWindow - _advertisedFlowControlLimit >= _receiveWindow / 4)
        {
            _ackDueAt = now;
        }
    }

    public void EnqueueReply(byte[] reply, Instant now)
    {
        _unackedReplies.Enqueue(reply);
        _ackDueAt = now;
    }

    /// <summary>Writes an acknowledgment if one is due.</summary>
    public bool TryWriteAck(Instant now, ByteWriter writer)
    {
        if (now < NextAckAt)
        {
            return false;
        }

        var replies = EncodePendingReplies();
        var oldest =
            _largestReceivedPacketNumber
            - (Math.Min(MaxAckBodySize - replies.Length, _ackBitmap.Length) * 8)
            + (2 * PacketNumberSet.BitsPerWord);
        var first =
            Math.Max(Math.Min(_leastUnackedPacketNumber, _largestReceivedPacketNumber + 1), oldest)
            / PacketNumberSet.BitsPerWord
            * PacketNumberSet.BitsPerWord;
        var wordCount = 0;
        for (var number = first; number <= _largestReceivedPacketNumber; number += PacketNumberSet.BitsPerWord)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(
                _ackBitmap.AsSpan(wordCount++ * sizeof(ulong)),
                _receivedPackets.GetWord(number)
            );
        }

        _advertisedFlowControlLimit = ConsumedOffset + _receiveWindow;
        new AckFrame
        {
            LargestAckedPacketNumber = Math.Max(_largestReceivedPacketNumber, 0),
            AckDelayUs =
                _largestReceivedPacketNumber < 0 ? 0 : now.Microseconds - _largestPacketReceivedAt.Microseconds,
            ContiguousOffset = ContiguousOffset,
            FlowControlLimit = _advertisedFlowControlLimit,
            BitmapFirstPacketNumber = first,
            ReceivedBitmap = _ackBitmap.AsSpan(0, wordCount * sizeof(ulong)),
            FirstReplyIndex = _firstUnackedReplyIndex,
            EncodedReplies = replies,
        }.Write(writer);
        (_packetsSinceAck, _ackDueAt) = (0, Instant.DistantFuture);
        _replyRetransmitAt = AreAllRepliesAcked ? Instant.DistantFuture : now + ReplyRetransmitInterval;
        return true;
    }

    private bool TryAddRange(long offset, int size)
    {
        if (offset <= ContiguousOffset)
        {
            ContiguousOffset = _outOfOrderRanges.RemoveContiguousFrom(offset + size);
            return true;
        }

        return _outOfOrderRanges.RangeCount < MaxOutOfOrderRanges && _outOfOrderRanges.Add(offset, offset + size);
    }

    private void RecordPacketAndScheduleAck(long number, in DataFrame frame, Instant now)
    {
        var leastUnacked = Math.Max(_leastUnackedPacketNumber, frame.LeastUnackedPacketNumber);
        _receivedPackets.RemoveRange(
            _leastUnackedPacketNumber,
            Math.Min(leastUnacked, _leastUnackedPacketNumber + PacketNumberSet.Capacity)
        );
        _leastUnackedPacketNumber = leastUnacked;
        var isInOrder = number == _largestReceivedPacketNumber + 1;
        if (number > _largestReceivedPacketNumber)
        {
            (_largestReceivedPacketNumber, _largestPacketReceivedAt) = (number, now);
        }

        if (number >= _leastUnackedPacketNumber)
        {
            _receivedPackets.Add(number);
        }

        for (; _firstUnackedReplyIndex < frame.AckedReplyCount && _unackedReplies.Count > 0; _firstUnackedReplyIndex++)
        {
            _unackedReplies.Dequeue();
        }

        _packetsSinceAck++;
        var isDue = frame.AckImmediately || !isInOrder || _packetsSinceAck >= MaxPacketsPerAck;
        _ackDueAt = Instant.Min(_ackDueAt, isDue ? now : now + MaxAckDelay);
    }

    private ReadOnlySpan<byte> EncodePendingReplies()
    {
        var writer = new ByteWriter();
        foreach (var reply in _unackedReplies)
        {
            if (writer.Length > 0 && writer.Length + reply.Length > MaxReplyBytesPerAck)
            {
                break;
            }

            writer.WriteLengthPrefixedBytes(reply);
        }

        return writer.WrittenSpan;
    }
}
