using System.Security.Cryptography;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Wire;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>Manages all fast-mode sessions on one socket.</summary>
/// <remarks>
/// Source addresses can be forged. To prevent amplification attacks, responses are no larger than requests until the
/// sender has proved that its address is real. The proof is a data packet with the session ID from the handshake.
/// </remarks>
internal sealed class FastReceiver : IDisposable
{
    /// <summary>
    /// The receiver closes a session after this much idle time if the same IP address has opened a newer session. The
    /// old sender has probably exited, because a running sender pings four times per second.
    /// </summary>
    private static readonly TimeSpan SupersededSessionTimeout = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan FinishedSessionLingerTime = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How often to check whether the workers of closed sessions have exited, so that their memory can be reused.
    /// </summary>
    private static readonly TimeSpan ReapInterval = TimeSpan.FromMilliseconds(50);

    private readonly UdpSocket _udpSocket;
    private readonly Inbox _inbox;
    private readonly IReceiverReporter _reporter;
    private readonly FastReceiverOptions _options;
    private readonly PartialFileLocks _partialFileLocks = new();
    private readonly HalfOpenSessions _halfOpenSessions = new();
    private readonly Dictionary<ulong, FastReceiverSession> _establishedSessionsById = [];
    private readonly Dictionary<(PeerEndPoint From, Nonce SenderNonce), FastReceiverSession> _sessionsByNonce = [];
    private readonly List<FastReceiverSession> _closingSessions = [];
    private readonly byte[] _decryptBuffer = new byte[UdpSocket.MaxDatagramSize];
    private Instant _nextReapAt = Instant.DistantFuture;
    private long _lastSessionOrdinal;

    public FastReceiver(UdpSocket port, Inbox inbox, IReceiverReporter reporter, FastReceiverOptions options) =>
        (_udpSocket, _inbox, _reporter, _options, UnreservedWindowBytes) = (
            port,
            inbox,
            reporter,
            options,
            options.TotalReceiveWindowBytes
        );

    public int SessionCountIncludingHalfOpen => _establishedSessionsById.Count + _halfOpenSessions.Count;

    public int EstablishedSessionCount => _establishedSessionsById.Count;

    /// <summary>The buffer memory that is available for new sessions.</summary>
    public long UnreservedWindowBytes { get; private set; }

    /// <summary>The time at which the event loop must next call <see cref="Tick"/>.</summary>
    public Instant NextTickAt
    {
        get
        {
            var deadline = Instant.Min(_halfOpenSessions.NextExpiryAt, _nextReapAt);
            foreach (var session in _establishedSessionsById.Values)
            {
                deadline = Instant.Min(deadline, Instant.Min(session.NextAckAt, GetExpiryTime(session)));
            }

            return deadline;
        }
    }

    /// <returns>
    /// True if the peer is switching to fast mode. The caller can then drop the peer's stop-and-wait session.
    /// </returns>
    public bool HandleDatagram(Instant now, PeerEndPoint from, ReadOnlySpan<byte> datagram)
    {
        if (!DatagramHeader.TryRead(datagram, out var header))
        {
            return false;
        }

        switch (header.Kind)
        {
            case DatagramKind.Handshake:
                return HandleHandshake(now, from, datagram, header);
            case DatagramKind.Data:
                HandleData(now, from, datagram, header);
                return false;
            case DatagramKind.Close
                when _establishedSessionsById.TryGetValue(header.SessionId, out var closing)
                    && closing.Parameters.SenderEndPoint == from
                    && closing.IsValidCloseDatagram(datagram, header, _decryptBuffer):
                CloseSession(closing, timedOut: false);
                return false;
            default:
                return false;
        }
    }

    public void Tick(Instant now)
    {
        _halfOpenSessions.RemoveExpired(now);
        List<FastReceiverSession>? ended = null;
        foreach (var session in _establishedSessionsById.Values)
        {
            session.SyncFileWorkerAndSendDueAck(now);
            if (now >= GetExpiryTime(session) || IsSessionSuperseded(session, now))
            {
                (ended ??= []).Add(session);
            }
        }

        ended?.ForEach(session =>
            CloseSession(session, timedOut: !session.HasProcessedEndOfSession && !session.CanClose)
        );
        if (now >= _nextReapAt)
        {
            ReapClosedSessions(TimeSpan.Zero);
            _nextReapAt = _closingSessions.Count > 0 ? now + ReapInterval : Instant.DistantFuture;
        }
    }

    public void Dispose()
    {
        foreach (var session in _establishedSessionsById.Values.ToList())
        {
            CloseSession(session, timedOut: false);
        }

        ReapClosedSessions(_options.ShutdownTimeout);
        if (_closingSessions.Count > 0)
        {
            _reporter.Warn(
                $"Timed out waiting for {_closingSessions.Count} transfers to finish writing to disk. The "
                    + "receiver is shutting down anyway."
            );
        }
    }

    private bool HandleHandshake(Instant now, PeerEndPoint from, ReadOnlySpan<byte> datagram, DatagramHeader header)
    {
        if (!HandshakeRequest.TryRead(datagram, out var handshake))
        {
            return false;
        }

        var parameters = _sessionsByNonce.TryGetValue((from, handshake.Nonce), out var session)
            ? session.Parameters
            : _halfOpenSessions.Find(from, handshake.Nonce);
        if (parameters is null)
        {
            if (ValidateHandshake(datagram, header, handshake) is { } rejection)
            {
                Span<byte> body = stackalloc byte[Nonce.Size + 1];
                handshake.Nonce.Write(body);
                body[^1] = (byte)rejection;
                SendControlDatagram(DatagramKind.Reject, 0, from, body);
                return rejection == HandshakeRejectionReason.Busy; // After Busy, the sender retries in fast mode.
            }

            parameters = CreateSessionParameters(now, from, handshake.Nonce);
            _halfOpenSessions.Add(parameters);
        }

        parameters.SendHandshakeAccept(_udpSocket, datagram.Length);
        return true;
    }

    private HandshakeRejectionReason? ValidateHandshake(
        ReadOnlySpan<byte> datagram,
        DatagramHeader header,
        HandshakeRequest handshake
    )
    {
        if (handshake.IsEncrypted != (_options.EncryptionKey is not null))
        {
            return handshake.IsEncrypted ? HandshakeRejectionReason.KeyMismatch : HandshakeRejectionReason.KeyRequired;
        }

        using var cipher = DatagramCipher.ForHandshake(_options.EncryptionKey, handshake.Nonce);
        if (
            !cipher.TryDecrypt(datagram, HandshakeRequest.BodyOffset, header.PacketNumber, _decryptBuffer, out var body)
        )
        {
            return HandshakeRejectionReason.KeyMismatch;
        }

        if (body is not [HandshakeRequest.ProtocolVersion, ..])
        {
            return HandshakeRejectionReason.VersionMismatch;
        }

        return IsSessionLimitReached || ComputeNewSessionReceiveWindow() < FastReceiverOptions.MinReceiveWindow
            ? HandshakeRejectionReason.Busy
            : null;
    }

    private FastSessionParameters CreateSessionParameters(Instant now, PeerEndPoint from, Nonce senderNonce)
    {
        Span<byte> random = stackalloc byte[Nonce.Size + sizeof(ulong)];
        RandomNumberGenerator.Fill(random);
        return new FastSessionParameters
        {
            SessionId = BitConverter.ToUInt64(random[Nonce.Size..]),
            SessionOrdinal = ++_lastSessionOrdinal,
            CreatedAt = now,
            SenderEndPoint = from,
            SenderNonce = senderNonce,
            ReceiverNonce = Nonce.Read(random),
            EncryptionKey = _options.EncryptionKey,
            ReceiveWindow = ComputeNewSessionReceiveWindow(),
        };
    }

    private void HandleData(Instant now, PeerEndPoint from, ReadOnlySpan<byte> datagram, DatagramHeader header)
    {
        if (
            _establishedSessionsById.TryGetValue(header.SessionId, out var session)
            && session.Parameters.SenderEndPoint == from
        )
        {
            session.HandleDatagram(datagram, header, _decryptBuffer, now);
        }
        else if (
            _halfOpenSessions.Find(header.SessionId) is { } parameters
            && parameters.SenderEndPoint == from
            && HasCapacityFor(parameters)
        )
        {
            if (IsAuthenticDatagram(parameters, datagram, header))
            {
                EstablishSession(parameters, now).HandleDatagram(datagram, header, _decryptBuffer, now);
            }
        }
        else if (datagram.Length > DatagramHeader.EncodedSize)
        {
            SendControlDatagram(DatagramKind.UnknownSession, header.SessionId, from, []);
        }
    }

    /// <summary>
    /// Checks the session and memory limits before a session is established. The handshake checked the same limits but
    /// reserved nothing, so other sessions may have used up the capacity since then.
    /// </summary>
    private bool HasCapacityFor(FastSessionParameters parameters) =>
        !IsSessionLimitReached && parameters.ReceiveWindow <= UnreservedWindowBytes;

    /// <summary>
    /// Checks that a datagram was encrypted with the session key. Without a key, this always succeeds.
    /// </summary>
    private bool IsAuthenticDatagram(
        FastSessionParameters parameters,
        ReadOnlySpan<byte> datagram,
        DatagramHeader header
    )
    {
        using var cipher = DatagramCipher.ForSender(
            parameters.EncryptionKey,
            parameters.SenderNonce,
            parameters.ReceiverNonce
        );
        return cipher.TryDecrypt(datagram, DatagramHeader.EncodedSize, header.PacketNumber, _decryptBuffer, out _);
    }

    private FastReceiverSession EstablishSession(FastSessionParameters parameters, Instant now)
    {
        _halfOpenSessions.Remove(parameters);
        var session = new FastReceiverSession(_udpSocket, _inbox, _partialFileLocks, _reporter, parameters, now);
        _establishedSessionsById.Add(parameters.SessionId, session);
        _sessionsByNonce.Add((parameters.SenderEndPoint, parameters.SenderNonce), session);
        UnreservedWindowBytes -= parameters.ReceiveWindow;
        return session;
    }

    /// <summary>
    /// Whether the number of established fast-mode sessions has reached the limit. Stop-and-wait sessions are not
    /// counted, because an attacker could create them with forged datagrams and lock out real senders.
    /// </summary>
    private bool IsSessionLimitReached => EstablishedSessionCount >= _options.MaxSessions;

    private int ComputeNewSessionReceiveWindow() => FastReceiverOptions.ComputeReceiveWindow(UnreservedWindowBytes);

    private Instant GetExpiryTime(FastReceiverSession session) =>
        session.CanClose
            ? Instant.DistantPast
            : session.LastReceivedAt
                + (session.HasProcessedEndOfSession ? FinishedSessionLingerTime : _options.IdleTimeout);

    /// <summary>
    /// Guesses whether the sender of an idle session has restarted. A restart is assumed if a newer session from the
    /// same IP address was active more recently. If the guess is wrong, the sender only has to repeat its handshake.
    /// </summary>
    private bool IsSessionSuperseded(FastReceiverSession session, Instant now) =>
        now - session.LastReceivedAt > SupersededSessionTimeout
        && _establishedSessionsById.Values.Any(other =>
            other.Parameters.SenderEndPoint.Address == session.Parameters.SenderEndPoint.Address
            && other.LastReceivedAt > session.LastReceivedAt
            && other.Parameters.SessionOrdinal > session.Parameters.SessionOrdinal
        );

    private void CloseSession(FastReceiverSession session, bool timedOut)
    {
        if (timedOut)
        {
            _reporter.Warn(
                "The sender at "
                    + $"{session.Parameters.SenderEndPoint.FormatAddress()}:{session.Parameters.SenderEndPoint.Port} "
                    + "stopped responding, and its session timed out. The sender can resume files of 1 MiB or more, "
                    + "because the receiver keeps the partial files."
            );
        }

        session.Close();
        _establishedSessionsById.Remove(session.Parameters.SessionId);
        _sessionsByNonce.Remove((session.Parameters.SenderEndPoint, session.Parameters.SenderNonce));
        _closingSessions.Add(session);
        _nextReapAt = Instant.DistantPast;
    }

    /// <summary>Disposes of the closed sessions whose file-writing threads have exited.</summary>
    /// <param name="timeout">The total time to wait for the threads.</param>
    private void ReapClosedSessions(TimeSpan timeout)
    {
        var deadline = MonotonicClock.Now + timeout;
        foreach (
            var session in _closingSessions
                .Where(session =>
                    session.WaitForFileWorkerThread(
                        TimeSpan.FromMicroseconds(MonotonicClock.MicrosecondsUntil(deadline))
                    )
                )
                .ToList()
        )
        {
            _closingSessions.Remove(session);
            UnreservedWindowBytes += session.Parameters.ReceiveWindow;
            session.Dispose();
        }
    }

    private void SendControlDatagram(DatagramKind kind, ulong sessionId, PeerEndPoint to, ReadOnlySpan<byte> body)
    {
        var datagram = _udpSocket.ReserveOutgoingDatagram(DatagramHeader.EncodedSize + body.Length, to);
        new DatagramHeader(kind, sessionId, PacketNumber: 0).Write(datagram);
        body.CopyTo(datagram[DatagramHeader.EncodedSize..]);
        DatagramHeader.WriteCrc(datagram);
    }
}
