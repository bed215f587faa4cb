using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// The state that the receiver keeps after accepting a handshake. It holds no buffers, so that a flood of forged
/// handshakes cannot use much memory.
/// </summary>
internal sealed class FastSessionParameters
{
    private ulong _nextPacketNumber;

    /// <summary>A random ID that an off-path attacker cannot guess.</summary>
    public required ulong SessionId { get; init; }

    /// <summary>A counter that orders the receiver's sessions by creation.</summary>
    public required long SessionOrdinal { get; init; }

    public required Instant CreatedAt { get; init; }

    public required PeerEndPoint SenderEndPoint { get; init; }

    public required Nonce SenderNonce { get; init; }

    public required Nonce ReceiverNonce { get; init; }

    /// <summary>The pre-shared key, or null to disable encryption.</summary>
    public PreSharedKey? EncryptionKey { get; init; }

    /// <summary>The size of the stream buffer in bytes.</summary>
    public required int ReceiveWindow { get; init; }

    /// <summary>Returns the next outgoing packet number. It is also the GCM nonce and must never repeat.</summary>
    public ulong AllocatePacketNumber() => _nextPacketNumber++;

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
