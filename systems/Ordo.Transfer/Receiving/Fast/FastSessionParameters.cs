using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// All that is kept of a sender from its greeting until its first piece: little, since anybody can greet.
/// </summary>
internal sealed class FastSessionParameters
{
    private ulong _nextPacketNumber;

    /// <summary>Its number, which nobody guesses.</summary>
    public required ulong SessionId { get; init; }

    /// <summary>The how manieth of the port it is.</summary>
    public required long SessionOrdinal { get; init; }

    public required Instant CreatedAt { get; init; }

    public required PeerEndPoint SenderEndPoint { get; init; }

    public required Nonce SenderNonce { get; init; }

    /// <summary>The nonce of this side.</summary>
    public required Nonce ReceiverNonce { get; init; }

    /// <summary>The key of both; null when there is none.</summary>
    public PreSharedKey? EncryptionKey { get; init; }

    /// <summary>How many bytes of the stream it holds.</summary>
    public required int ReceiveWindow { get; init; }

    /// <summary>
    /// The number of the next packet to the sender: no two have the same, or they would be sealed alike.
    /// </summary>
    public ulong AllocatePacketNumber() => _nextPacketNumber++;

    /// <summary>Answers a greeting.</summary>
    public void SendHandshakeAccept(UdpSocket port, int handshakeSize)
    {
        var body = new ByteWriter(capacity: 16);
        new HandshakeResponse(handshakeSize, ReceiveWindow).Write(body);
        using var cipher = DatagramCipher.ForReceiver(EncryptionKey, SenderNonce, ReceiverNonce);
        var number = AllocatePacketNumber();
        var datagram = port.ReserveOutgoingDatagram(
            HandshakeResponse.BodyOffset + body.Length + cipher.OverheadBytes,
            SenderEndPoint
        );
        new DatagramHeader(DatagramKind.Accept, SessionId, number).Write(datagram);
        ReceiverNonce.Write(datagram[DatagramHeader.EncodedSize..]);
        SenderNonce.Write(datagram[(DatagramHeader.EncodedSize + Nonce.Size)..]);
        body.WrittenSpan.CopyTo(datagram[HandshakeResponse.BodyOffset..]);
        cipher.Encrypt(datagram, HandshakeResponse.BodyOffset, number);
        DatagramHeader.WriteCrc(datagram);
    }
}
