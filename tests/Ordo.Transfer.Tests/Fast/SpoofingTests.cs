using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Sending;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>What somebody can do who hears both sides and speaks in the receiver's name, but has no key.</summary>
public sealed class SpoofingTests : IDisposable
{
    private readonly TransferDirectories _directories = new();
    private readonly TransferKey _key = new("a key of thirty-two bytes, or so"u8.ToArray());

    public void Dispose() => _directories.Dispose();

    [Fact]
    public void Sender_with_a_key_ignores_a_forged_unknown_session_datagram()
    {
        SendThroughProxy(_key, (header, _) =>
            header.Kind == DatagramKind.Data
                ? SpoofingProxy.CreateDatagram(DatagramKind.UnknownSession, header.SessionId)
                : null
        );
        _directories.AssertSameContent("file", "file");
    }

    [Fact]
    public void Sender_with_a_key_ignores_a_forged_rejection()
    {
        SendThroughProxy(_key, (header, handshake) =>
            header.Kind == DatagramKind.Handshake ? ForgeReject(handshake, RejectionReason.KeyMismatch) : null
        );
        _directories.AssertSameContent("file", "file");
    }

    [Fact]
    public void Sender_without_a_key_fails_on_a_forged_rejection() =>
        Assert.Throws<CommandException>(() =>
            SendThroughProxy(key: null, (header, handshake) =>
                header.Kind == DatagramKind.Handshake ? ForgeReject(handshake, RejectionReason.KeyRequired) : null
            )
        );

    [Fact]
    public void Ignores_an_accept_with_a_datagram_size_that_was_not_offered()
    {
        SendThroughProxy(key: null, (header, handshake) =>
            header.Kind == DatagramKind.Handshake ? ForgeAccept(handshake, handshakeSize: ushort.MaxValue) : null
        );
        _directories.AssertSameContent("file", "file");
    }

    private static byte[] ForgeReject(byte[] handshake, RejectionReason reason) =>
        SpoofingProxy.CreateDatagram(DatagramKind.Reject, 0, [.. GetNonce(handshake), (byte)reason]);

    private static byte[] ForgeAccept(byte[] handshake, int handshakeSize)
    {
        var body = new ByteWriter();
        new HandshakeResponse(handshakeSize, ReceiveWindow: 1 << 20).Write(body);
        return SpoofingProxy.CreateDatagram(
            DatagramKind.Accept,
            sessionId: 1,
            [.. new byte[Nonce.Size], .. GetNonce(handshake), .. body.WrittenSpan]
        );
    }

    private static ReadOnlySpan<byte> GetNonce(byte[] handshake) => handshake.AsSpan(DatagramHeader.Size, Nonce.Size);

    private void SendThroughProxy(TransferKey? key, Func<DatagramHeader, byte[], byte[]?> forgeResponse)
    {
        using var receiver = new FastReceiverFixture(_directories.Destination, key);
        using var proxy = new SpoofingProxy(receiver.LocalEndPoint, forgeResponse);
        using var sender = new FastSenderHarness(
            proxy.LocalEndPoint,
            [new SendItem(_directories.CreateRandomFile("file", 5_000_000), "file")],
            key
        );
        sender.Run();
    }
}
