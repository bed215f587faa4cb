using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// All that is kept of a sender from its greeting until its first piece: little, since anybody can greet.
/// </summary>
internal sealed class FastSessionStart
{
    private ulong _packets;

    /// <summary>Its number, which nobody guesses.</summary>
    public required ulong Id { get; init; }

    /// <summary>The how manieth of the port it is.</summary>
    public required long Order { get; init; }

    public required Instant Begun { get; init; }

    public required Peer From { get; init; }

    public required Nonce Sender { get; init; }

    /// <summary>The nonce of this side.</summary>
    public required Nonce Receiver { get; init; }

    /// <summary>The key of both; null when there is none.</summary>
    public TransferKey? Key { get; init; }

    /// <summary>How many bytes of the stream it holds.</summary>
    public required int Window { get; init; }

    /// <summary>
    /// The number of the next packet to the sender: no two have the same, or they would be sealed alike.
    /// </summary>
    public ulong NextPacket() => _packets++;

    /// <summary>Answers a greeting.</summary>
    public void Accept(UdpPort port, int helloSize)
    {
        var body = new ByteWriter(capacity: 16);
        new Accept(helloSize, Window).Write(body);
        using var seal = DatagramSeal.OfReceiver(Key, Sender, Receiver);
        var number = NextPacket();
        var datagram = port.Take(Core.Wire.Accept.BodyAt + body.Length + seal.Overhead, From);
        new Datagram(DatagramKind.Accept, Id, number).Write(datagram);
        Receiver.Write(datagram[Datagram.HeadSize..]);
        Sender.Write(datagram[(Datagram.HeadSize + Nonce.Size)..]);
        body.Written.CopyTo(datagram[Core.Wire.Accept.BodyAt..]);
        seal.Seal(datagram, Core.Wire.Accept.BodyAt, number);
        Datagram.Finish(datagram);
    }
}
