using Ordo.Primitives;
using Ordo.Transfer.Core.Stream;
using Ordo.Transfer.Core.Wire;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>A sender and a receiver of one stream, and the link between them, in simulated time.</summary>
internal sealed class ReliableStreamSimulation
{
    private const int PacketOverheadBytes = 28 + 21 + 20;
    private const long ReceiveWindowBytes = 16 << 20;

    private readonly SimulatedNetworkLink _dataLinkToReceiver;
    private readonly SimulatedNetworkLink _ackLinkToSender;
    private readonly bool[] _receivedFlagByOffset;
    private readonly ByteWriter _ackFrameWriter = new();

    public ReliableStreamSimulation(
        long size,
        NetworkConditions path,
        ulong seed,
        SimulatedNetworkLink? sharedLink = null,
        Instant startTime = default,
        int maxPayloadSize = 1400
    )
    {
        var random = new SeededRandom(seed);
        _dataLinkToReceiver = sharedLink ?? new SimulatedNetworkLink(path, random, isBottleneck: true);
        _ackLinkToSender = new SimulatedNetworkLink(path, random, isBottleneck: false);
        (StreamLength, StartTime) = (size, startTime);
        Sender = new StreamSender(maxPayloadSize, ReceiveWindowBytes, random, startTime);
        Receiver = new StreamReceiver(ReceiveWindowBytes, startTime);
        Sender.SetBufferedEndOffset(size);
        _receivedFlagByOffset = new bool[size];
    }

    public Instant StartTime { get; }

    public long StreamLength { get; }

    public StreamSender Sender { get; }

    public StreamReceiver Receiver { get; }

    public bool AreAllBytesAcknowledged => Sender.AckedContiguousOffset == StreamLength;

    public Instant NextEventTime =>
        Instant.Max(
            StartTime,
            Instant.Min(
                Instant.Min(_dataLinkToReceiver.NextArrivalTime, _ackLinkToSender.NextArrivalTime),
                Instant.Min(Sender.NextTimerOrSendAt, Receiver.NextAckAt)
            )
        );

    public int StepCount { get; private set; }

    public bool HasReceivedAllBytes => Array.TrueForAll(_receivedFlagByOffset, isReceived => isReceived);

    public Instant RunUntilDoneOrTimeout(Instant now, TimeSpan timeout)
    {
        var end = now + timeout;
        for (Step(now); !AreAllBytesAcknowledged && now < end; Step(now))
        {
            now = Instant.Max(now + TimeSpan.FromMicroseconds(1), NextEventTime);
        }

        return now;
    }

    public Instant RunUntil(Instant now, Instant end)
    {
        for (; now < end; now = Instant.Min(end, Instant.Max(now + TimeSpan.FromMicroseconds(1), NextEventTime)))
        {
            Step(now);
        }

        return now;
    }

    public void Step(Instant now)
    {
        StepCount++;
        _dataLinkToReceiver.DeliverDueDatagrams(now);
        _ackLinkToSender.DeliverDueDatagrams(now);
        Sender.Tick(now);
        while (Sender.TryGetNextPacket(now, out var packet))
        {
            SendPacket(packet, now);
        }

        Assert.True(Sender.NextTimerOrSendAt > now, $"the sender spins at {now}");
        Receiver.MarkConsumed(Receiver.ContiguousOffset, now);
        _ackFrameWriter.Clear();
        if (Receiver.TryWriteAck(now, _ackFrameWriter))
        {
            var bytes = _ackFrameWriter.ToArray();
            _ackLinkToSender.Send(
                bytes.Length + PacketOverheadBytes,
                arrivalTime =>
                {
                    Assert.True(AckFrame.TryRead(bytes, out var ack));
                    Assert.True(Sender.OnAckReceived(ack, arrivalTime));
                },
                now
            );
        }

        Assert.True(Receiver.NextAckAt > now, $"the receiver spins at {now}");
    }

    private void SendPacket(OutgoingPacket packet, Instant now) =>
        _dataLinkToReceiver.Send(
            packet.PayloadSize + PacketOverheadBytes,
            arrivalTime =>
            {
                if (
                    Receiver.HandlePacket(
                        packet.PacketNumber,
                        new DataFrame(
                            packet.LeastUnackedPacketNumber,
                            AckedReplyCount: 0,
                            packet.AckImmediately,
                            packet.StreamOffset
                        ),
                        packet.PayloadSize,
                        arrivalTime,
                        out var duplicateBytes
                    )
                )
                {
                    Array.Fill(
                        _receivedFlagByOffset,
                        value: true,
                        (int)packet.StreamOffset + duplicateBytes,
                        packet.PayloadSize - duplicateBytes
                    );
                }
            },
            now
        );
}
