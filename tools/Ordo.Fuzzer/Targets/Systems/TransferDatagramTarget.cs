using Ordo.Primitives;
using Ordo.Transfer.Core.Stream;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Receiving.Fast;

namespace Ordo.Fuzzer.Targets.Systems;

/// <summary>Passes unencrypted datagrams of Transfer's fast mode to both ends of a stream.</summary>
internal sealed class TransferDatagramTarget : FuzzTarget
{
    private const int PayloadBytes = 10;
    private const int WindowBytes = 1000;
    private static readonly TimeSpan DatagramInterval = TimeSpan.FromMilliseconds(100);

    public override IEnumerable<byte[]> CreateSeeds() =>
        [
            FuzzInput.Join(
                CreateData(0),
                CreateData(2),
                CreateData(1),
                CreateData((long)FastReceiverSession.MaxPacketNumber)
            ),
            FuzzInput.Join(CreateAck(0, bitmap: 0b1), CreateAck(0, bitmap: 0b1101), CreateAck(1L << 62, bitmap: 1)),
            Create(DatagramKind.Handshake, 0, new byte[HandshakeRequest.MinDatagramSize]),
            Create(
                DatagramKind.Accept,
                0,
                [.. new byte[2 * Nonce.Size], .. FuzzInput.Write(new HandshakeResponse(1200, WindowBytes).Write)]
            ),
        ];

    protected override bool Execute(byte[] input)
    {
        var now = new Instant(0);
        var receiver = new StreamReceiver(WindowBytes, now);
        var sender = new StreamSender(PayloadBytes, WindowBytes, new SeededRandom(1), now);
        sender.SetBufferedEndOffset(WindowBytes);
        foreach (var datagram in FuzzInput.Split(input))
        {
            if (datagram.Length >= DatagramHeader.EncodedSize && FuzzInput.ShouldRepair(datagram.AsSpan(1)))
            {
                DatagramHeader.WriteCrc(datagram);
            }

            Send(sender, now);
            now += DatagramInterval;
            if (!TryDeliver(datagram, sender, receiver, now))
            {
                return false;
            }
        }

        Send(sender, now);
        return true;
    }

    private static bool TryDeliver(
        ReadOnlySpan<byte> datagram,
        StreamSender sender,
        StreamReceiver receiver,
        Instant now
    )
    {
        if (
            !DatagramHeader.TryRead(datagram, out var header)
            || header.PacketNumber > FastReceiverSession.MaxPacketNumber
        )
        {
            return false;
        }

        var body = datagram[DatagramHeader.EncodedSize..];
        switch (header.Kind)
        {
            case DatagramKind.Handshake:
                return HandshakeRequest.TryRead(datagram, out _);
            case DatagramKind.Accept when datagram.Length >= HandshakeResponse.BodyOffset:
                return HandshakeResponse.TryRead(datagram[HandshakeResponse.BodyOffset..], out _);
            case DatagramKind.Ack when AckFrame.TryRead(body, out var ack):
                sender.OnAckReceived(ack, now);
                return true;
            case DatagramKind.Data when DataFrame.TryRead(body, out var frame, out var data):
                Receive(receiver, (long)header.PacketNumber, frame, data.Length, now);
                return true;
            default:
                return false;
        }
    }

    private static void Send(StreamSender sender, Instant now)
    {
        sender.Tick(now);
        while (sender.TryGetNextPacket(now, out var packet))
        {
            Check(
                packet.StreamOffset >= 0 && packet.StreamOffset + packet.PayloadSize <= WindowBytes,
                "The sender sends data that it does not have."
            );
        }
    }

    private static void Receive(StreamReceiver receiver, long number, DataFrame frame, int size, Instant now)
    {
        if (receiver.HandlePacket(number, frame, size, now, out var duplicateBytes))
        {
            Check(
                duplicateBytes < size && frame.StreamOffset + size <= WindowBytes,
                "Data outside the window was accepted."
            );
        }

        var ack = new ByteWriter();
        if (receiver.TryWriteAck(now, ack))
        {
            Check(AckFrame.TryRead(ack.WrittenSpan, out _), "The receiver wrote a malformed acknowledgment.");
        }
    }

    private static byte[] CreateData(long number)
    {
        var frame = new DataFrame(number, AckedReplyCount: 0, AckImmediately: true, number % 4 * PayloadBytes);
        return Create(DatagramKind.Data, number, [.. FuzzInput.Write(frame.WriteHeader), .. new byte[PayloadBytes]]);
    }

    private static byte[] CreateAck(long firstNumber, byte bitmap)
    {
        var words = new byte[2 * sizeof(ulong)];
        words[0] = bitmap;
        var ack = new AckFrame
        {
            FlowControlLimit = WindowBytes,
            BitmapFirstPacketNumber = firstNumber,
            ReceivedBitmap = words,
        };
        var writer = new ByteWriter();
        ack.Write(writer);
        return Create(DatagramKind.Ack, 0, writer.ToArray());
    }

    private static byte[] Create(DatagramKind kind, long number, byte[] body)
    {
        byte[] datagram = [.. new byte[DatagramHeader.EncodedSize], .. body];
        new DatagramHeader(kind, SessionId: 1, (ulong)number).Write(datagram);
        DatagramHeader.WriteCrc(datagram);
        return datagram;
    }
}
