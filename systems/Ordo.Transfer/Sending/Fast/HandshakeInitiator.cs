using System.Security.Cryptography;
using Ordo.CommandLine;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>Performs the sender's handshake and discovers the largest usable datagram size.</summary>
/// <remarks>
/// Requests of several sizes are sent together, and the largest confirmed size is used. This is a simplified form of
/// path MTU discovery (RFC 8899).
/// </remarks>
/// <param name="port">A socket that the calling thread owns.</param>
internal sealed class HandshakeInitiator(UdpSocket port, PeerEndPoint receiver, FastSendOptions options)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// How long a sender with an encryption key keeps trying the handshake despite a rejection. Rejections are not
    /// authenticated and could be forged, so the real receiver gets this much time to accept.
    /// </summary>
    private static readonly TimeSpan MinWaitBeforeAcceptingRejection = TimeSpan.FromSeconds(2);

    private readonly byte[] _decryptBuffer = new byte[UdpSocket.MaxDatagramSize];
    private readonly Nonce _senderNonce = Nonce.Read(RandomNumberGenerator.GetBytes(Nonce.Size));
    private ulong _nextPacketNumber;
    private string _timeoutReason = "the receiver did not respond";
    private string? _rejectionMessage;

    /// <summary>Repeats the handshake until the receiver accepts it.</summary>
    /// <exception cref="CommandException">The handshake was rejected or timed out.</exception>
    /// <exception cref="OperationCanceledException">The transfer was canceled.</exception>
    public FastSenderSession Run(CancellationToken stop)
    {
        using var cipher = DatagramCipher.ForHandshake(options.EncryptionKey, _senderNonce);
        var startedAt = MonotonicClock.Now;
        for (var nextSendAt = startedAt; ; )
        {
            stop.ThrowIfCancellationRequested();
            var now = MonotonicClock.Now;
            if (now - startedAt > options.ReceiverSilenceTimeout)
            {
                throw new CommandException(
                    _rejectionMessage
                        ?? $"Cannot connect to {options.ReceiverDisplayName} because {_timeoutReason}. "
                            + "Check that 'ordo transfer receive' is running, and try again."
                );
            }

            if (now >= nextSendAt)
            {
                SendHandshakes(cipher);
                nextSendAt = now + RetryInterval;
            }

            port.WaitForDatagrams(MonotonicClock.MicrosecondsUntil(nextSendAt));
            var session = ReceiveResponses();
            if (
                _rejectionMessage is not null
                && (
                    options.EncryptionKey is null
                    || (session is null && MonotonicClock.Now - startedAt > MinWaitBeforeAcceptingRejection)
                )
            )
            {
                session?.Dispose();
                throw new CommandException(_rejectionMessage);
            }

            if (session is not null)
            {
                return session;
            }
        }
    }

    private void SendHandshakes(DatagramCipher cipher)
    {
        foreach (var size in options.CandidateDatagramSizes)
        {
            var datagram = port.ReserveOutgoingDatagram(size, receiver);
            datagram.Clear();
            var number = _nextPacketNumber++;
            new DatagramHeader(DatagramKind.Handshake, SessionId: 0, number).Write(datagram);
            new HandshakeRequest(_senderNonce, options.EncryptionKey is not null).Write(datagram);
            datagram[HandshakeRequest.BodyOffset] = HandshakeRequest.ProtocolVersion;
            cipher.Encrypt(datagram, HandshakeRequest.BodyOffset, number);
            DatagramHeader.WriteCrc(datagram);

            // Send each request separately. The socket combines queued datagrams, so one oversized request would make
            // the smaller ones fail too.
            port.Flush();
        }
    }

    /// <summary>
    /// Reads the handshake responses that have arrived. Returns a session that uses the largest accepted datagram size,
    /// or null if the receiver has accepted none.
    /// </summary>
    private FastSenderSession? ReceiveResponses()
    {
        FastSenderSession? session = null;
        for (int count; (count = port.ReceiveBatch()) > 0; )
        {
            for (var i = 0; i < count; i++)
            {
                var datagram = port.GetReceivedDatagram(i, out var from);
                if (from == receiver && DatagramHeader.TryRead(datagram, out var header))
                {
                    session = HandleDatagram(datagram, header, session);
                }
            }
        }

        return session;
    }

    private FastSenderSession? HandleDatagram(
        ReadOnlySpan<byte> datagram,
        DatagramHeader header,
        FastSenderSession? session
    )
    {
        if (
            header.Kind == DatagramKind.Reject
            && datagram.Length == DatagramHeader.EncodedSize + Nonce.Size + 1
            && Nonce.Read(datagram[DatagramHeader.EncodedSize..]) == _senderNonce
        )
        {
            HandleRejection((HandshakeRejectionReason)datagram[^1]);
            return session;
        }

        if (
            header.Kind != DatagramKind.Accept
            || datagram.Length <= HandshakeResponse.BodyOffset
            || Nonce.Read(datagram[(DatagramHeader.EncodedSize + Nonce.Size)..]) != _senderNonce
        )
        {
            return session;
        }

        var receiverNonce = Nonce.Read(datagram[DatagramHeader.EncodedSize..]);
        var cipher = DatagramCipher.ForReceiver(options.EncryptionKey, _senderNonce, receiverNonce);
        if (
            !cipher.TryDecrypt(
                datagram,
                HandshakeResponse.BodyOffset,
                header.PacketNumber,
                _decryptBuffer,
                out var body
            )
            || !HandshakeResponse.TryRead(body, out var response)
            || !options.CandidateDatagramSizes.Contains(response.AcceptedDatagramSize)
        )
        {
            cipher.Dispose();
            return session;
        }

        if (
            session is not null
            && (session.Id != header.SessionId || session.DatagramSize >= response.AcceptedDatagramSize)
        )
        {
            cipher.Dispose();
            return session;
        }

        session?.Dispose();
        return new FastSenderSession(
            header.SessionId,
            response,
            DatagramCipher.ForSender(options.EncryptionKey, _senderNonce, receiverNonce),
            cipher
        );
    }

    private void HandleRejection(HandshakeRejectionReason reason)
    {
        if (reason == HandshakeRejectionReason.Busy)
        {
            _timeoutReason = "the receiver is busy with too many other senders (see its --max-sessions option)";
            return;
        }

        _rejectionMessage = reason switch
        {
            HandshakeRejectionReason.VersionMismatch =>
                $"The receiver at {options.ReceiverDisplayName} uses a different version of the fast "
                    + "transfer protocol. Run the same Ordo version on both sides, or add --classic to send with "
                    + "the slower stop-and-wait protocol.",
            HandshakeRejectionReason.KeyRequired =>
                $"The receiver at {options.ReceiverDisplayName} requires encryption. "
                    + "Pass the receiver's key with --key-file.",
            HandshakeRejectionReason.KeyMismatch =>
                $"The receiver at {options.ReceiverDisplayName} has a different key or no key. "
                    + "Use the same --key-file on both sides.",
            _ => _rejectionMessage,
        };
    }
}
