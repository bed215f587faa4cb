using Ordo.Primitives;
using Ordo.Transfer.Core.Stream;
using Ordo.Transfer.Core.Wire;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>A sender and a receiver of one stream, and the link between them, in simulated time.</summary>
internal sealed class StreamSimulation
{
    private const int PacketOverhead = 28 + 21 + 20;
    private const long WindowSize = 16 << 20;

    private readonly SimulatedNetworkLink _forwardLink;
    private readonly SimulatedNetworkLink _reverseLink;
    private readonly bool[] _isByteReceived;
    private readonly ByteWriter _writer = new();

    public StreamSimulation(
        long size,
        NetworkConditions path,
        ulong seed,
        SimulatedNetworkLink? sharedLink = null,
        Instant startTime = default,
        int maxPayloadSize = 1400
    )
    {
        var random = new SeededRandom(seed);
        _forwardLink = sharedLink ?? new SimulatedNetworkLink(path, random, isBottleneck: true);
        _reverseLink = new SimulatedNetworkLink(path, random, isBottleneck: false);
        (StreamLength, StartTime) = (size, startTime);
        Sender = new StreamSender(maxPayloadSize, WindowSize, random, startTime);
        Receiver = new StreamReceiver(WindowSize, startTime);
        Sender.SetWriteOffset(size);
        _isByteReceived = new bool[size];
    }

    public Instant StartTime { get; }

    public long StreamLength { get; }

    public StreamSender Sender { get; }

    public StreamReceiver Receiver { get; }

    public bool IsDone => Sender.ContiguousOffset == StreamLength;

    public Instant NextEventTime =>
        Instant.Max(
            StartTime,
            Instant.Min(
                Instant.Min(_forwardLink.NextArrivalTime, _reverseLink.NextArrivalTime),
                Instant.Min(Sender.Deadline, Receiver.Deadline)
            )
        );

    /// <summary>How often something was due.</summary>
    public int StepCount { get; private set; }

    /// <summary>Whether each byte was placed.</summary>
    public bool HasReceivedAllBytes => Array.TrueForAll(_isByteReceived, isReceived => isReceived);

    /// <summary>Runs until the stream is whole, or the time is over.</summary>
    public Instant Run(Instant now, TimeSpan timeout)
    {
        var end = now + timeout;
        for (Step(now); !IsDone && now < end; Step(now))
        {
            now = Instant.Max(now + TimeSpan.FromMicroseconds(1), NextEventTime);
        }

        return now;
    }

    /// <summary>Runs up to an instant.</summary>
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
        _forwardLink.DeliverDueDatagrams(now);
        _reverseLink.DeliverDueDatagrams(now);
        Sender.Tick(now);
        while (Sender.TryGetNextPacket(now, out var packet))
        {
            SendPacket(packet, now);
        }

        Assert.True(Sender.Deadline > now, $"the sender spins at {now}");
        Receiver.MarkConsumed(Receiver.ContiguousOffset, now);
        _writer.Clear();
        if (Receiver.TryWriteAck(now, _writer))
        {
            var bytes = _writer.ToArray();
            _reverseLink.Send(
                bytes.Length + PacketOverhead,
                arrivalTime =>
                {
                    Assert.True(AckFrame.TryRead(bytes, out var ack));
                    Assert.True(Sender.OnAckReceived(ack, arrivalTime));
                },
                now
            );
        }

        Assert.True(Receiver.Deadline > now, $"the receiver spins at {now}");
    }

    private void SendPacket(OutgoingPacket packet, Instant now) =>
        _forwardLink.Send(
            packet.Size + PacketOverhead,
            arrivalTime =>
            {
                if (
                    Receiver.HandlePacket(
                        packet.PacketNumber,
                        new DataFrame(
                            packet.LeastUnackedPacketNumber,
                            AckedReplyCount: 0,
                            packet.AckImmediately,
                            packet.Offset
                        ),
                        packet.Size,
                        arrivalTime,
                        out var duplicateBytes
                    )
                )
                {
                    Array.Fill(
                        _isByteReceived,
                        value: true,
                        (int)packet.Offset + duplicateBytes,
                        packet.Size - duplicateBytes
                    );
                }
            },
            now
        );
}
