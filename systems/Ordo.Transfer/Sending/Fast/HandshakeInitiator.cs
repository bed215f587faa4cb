using System.Security.Cryptography;
using Ordo.CommandLine;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>Asks a receiver for a session, and finds the largest datagrams that pass the way there.</summary>
/// <remarks>
/// It greets with several sizes at once: the largest that is answered passes (as in RFC 8899, without a search of its
/// own).
/// </remarks>
/// <param name="port">The port, which belongs to the calling thread.</param>
internal sealed class HandshakeInitiator(UdpSocket port, PeerEndPoint receiver, FastSendOptions options)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// A refusal bears no seal: with a key it counts when the receiver itself has said nothing for so long.
    /// </summary>
    private static readonly TimeSpan MinWaitBeforeAcceptingRejection = TimeSpan.FromSeconds(2);

    private readonly byte[] _decryptBuffer = new byte[UdpSocket.MaxDatagramSize];
    private readonly Nonce _senderNonce = Nonce.Read(RandomNumberGenerator.GetBytes(Nonce.Size));
    private ulong _nextPacketNumber;
    private string _timeoutReason = "nobody answers";
    private string? _rejectionMessage;

    /// <summary>Greets until there is a session.</summary>
    /// <exception cref="CommandException">The receiver refuses, or says nothing.</exception>
    /// <exception cref="OperationCanceledException">It was ended.</exception>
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
                        ?? $"no session at {options.ReceiverDisplayName}: {_timeoutReason}. Is 'ordo transfer receive' running there?"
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

            // Each by itself: one that is too large for the link would take its neighbours with it.
            port.Flush();
        }
    }

    /// <summary>Reads answers; of several, that to the largest datagram counts.</summary>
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
            _timeoutReason = "the receiver has as many transfers as it may";
            return;
        }

        _rejectionMessage = reason switch
        {
            HandshakeRejectionReason.VersionMismatch =>
                $"the receiver at {options.ReceiverDisplayName} speaks another version of the fast mode: send with --classic, or bring both to one version.",
            HandshakeRejectionReason.KeyRequired =>
                $"the receiver at {options.ReceiverDisplayName} asks for a key: give --key-file, the same as there.",
            HandshakeRejectionReason.KeyMismatch =>
                $"the receiver at {options.ReceiverDisplayName} has no key, or another one: both sides need the same --key-file.",
            _ => _rejectionMessage,
        };
    }
}
