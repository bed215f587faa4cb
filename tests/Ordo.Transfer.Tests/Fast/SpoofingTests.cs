using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Sending;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>
/// Tests the sender against an on-path attacker that impersonates the receiver without knowing the key.
/// </summary>
[Kind(TestKind.RealTime)]
public sealed class SpoofingTests : IDisposable
{
    private readonly TransferDirectories _directories = new();
    private readonly PreSharedKey _encryptionKey = new("a key of thirty-two bytes, or so"u8.ToArray());

    public void Dispose() => _directories.Dispose();

    [Fact]
    public void Sender_with_a_key_ignores_a_forged_unknown_session_datagram()
    {
        SendFileThroughSpoofingProxy(_encryptionKey, (header, _) =>
            header.Kind == DatagramKind.Data
                ? SpoofingProxy.CreateUnauthenticatedDatagram(DatagramKind.UnknownSession, header.SessionId)
                : null
        );
        _directories.AssertSameContent("file", "file");
    }

    [Fact]
    public void Sender_with_a_key_ignores_a_forged_rejection()
    {
        SendFileThroughSpoofingProxy(_encryptionKey, (header, handshake) =>
            header.Kind == DatagramKind.Handshake
                ? ForgeRejectDatagram(handshake, HandshakeRejectionReason.KeyMismatch)
                : null
        );
        _directories.AssertSameContent("file", "file");
    }

    [Fact]
    public void Sender_without_a_key_fails_on_a_forged_rejection() =>
        Assert.Throws<CommandException>(() =>
            SendFileThroughSpoofingProxy(key: null, (header, handshake) =>
                header.Kind == DatagramKind.Handshake
                    ? ForgeRejectDatagram(handshake, HandshakeRejectionReason.KeyRequired)
                    : null
            )
        );

    [Fact]
    public void Ignores_an_accept_with_a_datagram_size_that_was_not_offered()
    {
        SendFileThroughSpoofingProxy(key: null, (header, handshake) =>
            header.Kind == DatagramKind.Handshake
                ? ForgeAcceptDatagram(handshake, handshakeSize: ushort.MaxValue)
                : null
        );
        _directories.AssertSameContent("file", "file");
    }

    private static byte[] ForgeRejectDatagram(byte[] handshake, HandshakeRejectionReason reason) =>
        SpoofingProxy.CreateUnauthenticatedDatagram(
            DatagramKind.Reject,
            0,
            [.. GetHandshakeNonce(handshake), (byte)reason]
        );

    private static byte[] ForgeAcceptDatagram(byte[] handshake, int handshakeSize)
    {
        var body = new ByteWriter();
        new HandshakeResponse(handshakeSize, ReceiveWindow: 1 << 20).Write(body);
        return SpoofingProxy.CreateUnauthenticatedDatagram(
            DatagramKind.Accept,
            sessionId: 1,
            [.. new byte[Nonce.Size], .. GetHandshakeNonce(handshake), .. body.WrittenSpan]
        );
    }

    private static ReadOnlySpan<byte> GetHandshakeNonce(byte[] handshake) =>
        handshake.AsSpan(DatagramHeader.EncodedSize, Nonce.Size);

    private void SendFileThroughSpoofingProxy(PreSharedKey? key, Func<DatagramHeader, byte[], byte[]?> forgeResponse)
    {
        using var receiver = new FastReceiverFixture(_directories.DestinationDirectoryPath, key);
        using var proxy = new SpoofingProxy(receiver.LocalEndPoint, forgeResponse);
        using var sender = new FastSenderHarness(
            proxy.LocalEndPoint,
            [new SendItem(_directories.CreateRandomSourceFile("file", 5_000_000), "file")],
            key
        );
        sender.Run();
    }
}
