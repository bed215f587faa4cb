using Ordo.Primitives;

namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>The state machine of a stop-and-wait receiver. It keeps one session per client address and port.</summary>
/// <remarks>
/// The host calls <see cref="HandleDatagram"/> for each datagram, calls <see cref="Tick"/> at <see cref="NextTickAt"/>,
/// and reports the result of storing each file. The receiver acknowledges data as soon as the data is in the write
/// queue. It acknowledges the last message of a file only after the file has its final name. A response is at most one
/// byte longer than its request, which prevents amplification attacks. See
/// <c>systems/Ordo.Transfer/docs/PROTOCOL.md</c>.
/// </remarks>
internal sealed class StopAndWaitReceiver(StopAndWaitReceiverOptions options, IStopAndWaitReceiverEffects effects)
{
    /// <summary>An unfinished session is discarded after this long without a message from its client.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long a session is kept after its file is stored, so that the receiver can repeat the final acknowledgment if
    /// that acknowledgment was lost.
    /// </summary>
    public static readonly TimeSpan FinishedSessionLingerTime = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A client that restarts on the same port keeps repeating its start message. The receiver assumes a restart if two
    /// repeats arrive at least this far apart, with no data between them.
    /// </summary>
    /// <remarks>Clients retry after 0.5 seconds, whereas network duplicates arrive almost together.</remarks>
    public static readonly TimeSpan MinStartGapForClientRestart = TimeSpan.FromSeconds(0.4);

    /// <summary>
    /// At the session limit, a new session may evict a session that has been idle this long. Sessions that have
    /// received data are never evicted.
    /// </summary>
    public static readonly TimeSpan HalfOpenEvictionAge = TimeSpan.FromSeconds(1);

    private readonly Dictionary<PeerEndPoint, StopAndWaitSession> _sessionsByPeer = [];
    private readonly Dictionary<long, StopAndWaitSession> _sessionsById = [];

    /// <summary>
    /// The expiry timers of the sessions. A message from a client postpones the session's expiry but does not update
    /// its timer. If the timer then fires too early, the receiver reschedules it.
    /// </summary>
    private readonly SortedSet<(long DueAt, long Id)> _deadlines = [];

    private long _lastSessionId;

    /// <summary>The time at which the host must next call <see cref="Tick"/>.</summary>
    public Instant NextTickAt => _deadlines.Count > 0 ? new Instant(_deadlines.Min.DueAt) : Instant.DistantFuture;

    public int SessionCount => _sessionsByPeer.Count;

    /// <summary>The number of fast-mode sessions, which also count toward the session limit.</summary>
    public int FastModeSessionCount { get; set; }

    /// <summary>
    /// How many expiry timers are scheduled. A session has no timer while the host moves its file to the final name.
    /// </summary>
    public int ScheduledDeadlineCount => _deadlines.Count;

    /// <summary>Handles a datagram. Malformed and oversized datagrams are ignored.</summary>
    public void HandleDatagram(Instant now, PeerEndPoint from, ReadOnlySpan<byte> datagram)
    {
        if (datagram.Length > options.MaxDatagramSize)
        {
            return;
        }

        if (StopAndWaitCodec.TryReadData(datagram, out var sequence, out var bytes))
        {
            HandleData(now, from, sequence, bytes, datagram.Length);
        }
        else if (StopAndWaitCodec.TryReadStartMessage(datagram, out var start))
        {
            HandleStartMessage(now, from, start);
        }
    }

    /// <summary>Sends the final acknowledgment after the host has stored a session's file.</summary>
    public void OnFileStored(Instant now, long id)
    {
        if (!_sessionsById.TryGetValue(id, out var session))
        {
            // The client started another transfer while the file was being stored, so it no longer waits for this
            // acknowledgment.
            return;
        }

        session.State = StopAndWaitSessionState.Finished;
        ScheduleDeadline(session, now + FinishedSessionLingerTime);
        if (session.StartMessage.FileSize == 0)
        {
            SendStartAck(session);
        }
        else
        {
            session.ExpectedSequenceNumber++;
            SendDataAck(session.Peer, session.ExpectedSequenceNumber);
        }
    }

    /// <summary>Removes a session after a disk error. The host has already discarded its file.</summary>
    public void OnStoreFailed(long id)
    {
        if (_sessionsById.TryGetValue(id, out var session))
        {
            RemoveSession(session);
        }
    }

    /// <summary>
    /// Removes the stop-and-wait session of a client that switched to fast mode, without reporting an event. A session
    /// that has already received data is kept.
    /// </summary>
    public void DropHalfOpenSessionForFastMode(PeerEndPoint from)
    {
        if (_sessionsByPeer.TryGetValue(from, out var session) && session.IsHalfOpen)
        {
            RemoveSession(session);
            effects.DiscardFile(session.Id);
        }
    }

    public void Tick(Instant now)
    {
        while (NextTickAt <= now)
        {
            var session = _sessionsById[_deadlines.Min.Id];
            if (session.ExpiresAt > now)
            {
                ScheduleDeadline(session, session.ExpiresAt);
                continue;
            }

            if (session.State == StopAndWaitSessionState.Receiving)
            {
                effects.ReportSessionEvent(
                    StopAndWaitSessionEvent.TimedOut,
                    session.Peer,
                    session.StartMessage,
                    session.ReceivedBytes
                );
                effects.DiscardFile(session.Id);
            }

            RemoveSession(session);
        }
    }

    private void HandleStartMessage(Instant now, PeerEndPoint from, StopAndWaitStartMessage start)
    {
        if (!_sessionsByPeer.TryGetValue(from, out var existing))
        {
            BeginSession(now, from, start);
        }
        else if (
            existing.StartMessage == start
            && (existing.State != StopAndWaitSessionState.Finished || start.FileSize == 0)
        )
        {
            HandleRepeatedStartMessage(now, existing);
        }
        else
        {
            ReplaceSession(now, existing, start);
        }
    }

    /// <summary>
    /// Handles a repeated start message, caused by a lost acknowledgment, a duplicate or a client restart.
    /// </summary>
    private void HandleRepeatedStartMessage(Instant now, StopAndWaitSession session)
    {
        if (session.IsStartAcknowledged && session.IsHalfOpen)
        {
            ResetIdleDeadline(now, session);
            SendStartAck(session);
        }
        else if (
            session.State == StopAndWaitSessionState.Receiving
            && session.DuplicateStartReceivedAt != Instant.DistantPast
            && now - session.DuplicateStartReceivedAt >= MinStartGapForClientRestart
        )
        {
            ReplaceSession(now, session, session.StartMessage);
        }
        else if (session.DuplicateStartReceivedAt == Instant.DistantPast)
        {
            session.DuplicateStartReceivedAt = now;
        }
    }

    private void ReplaceSession(Instant now, StopAndWaitSession existing, StopAndWaitStartMessage start)
    {
        if (existing.State == StopAndWaitSessionState.Receiving)
        {
            effects.ReportSessionEvent(
                StopAndWaitSessionEvent.Replaced,
                existing.Peer,
                existing.StartMessage,
                existing.ReceivedBytes
            );
            effects.DiscardFile(existing.Id);
        }

        RemoveSession(existing);
        if (
            BeginSession(now, existing.Peer, start) is { } session
            && existing.State == StopAndWaitSessionState.Finished
        )
        {
            session.PreviousSessionFinalAckNumber = existing.ExpectedSequenceNumber;
        }
    }

    private StopAndWaitSession? BeginSession(Instant now, PeerEndPoint from, StopAndWaitStartMessage start)
    {
        var session = new StopAndWaitSession(++_lastSessionId, from, start);
        var canUpgrade = start.SupportsFastMode && options.SupportsFastMode;
        var hasCapacity =
            _sessionsByPeer.Count + FastModeSessionCount < options.MaxSessions || TryEvictHalfOpenSession(now);
        if (!hasCapacity && !canUpgrade)
        {
            effects.ReportSessionLimitReached(from);
        }

        if (!hasCapacity || options.RequiresEncryptionKey || !effects.TryBeginFile(session.Id, from, start))
        {
            if (canUpgrade)
            {
                // The transfer was rejected, but the stop-and-wait protocol has no error message. Acknowledge anyway,
                // so that the client switches to fast mode, where the receiver can report the reason.
                SendStartAck(session);
            }

            return null;
        }

        _sessionsByPeer.Add(from, session);
        _sessionsById.Add(session.Id, session);
        ScheduleDeadline(session, now + IdleTimeout);
        effects.ReportSessionEvent(StopAndWaitSessionEvent.Started, from, start, 0);
        if (session.HasReceivedAllBytes && !canUpgrade)
        {
            BeginStoringFile(session);
        }
        else
        {
            SendStartAck(session);
        }

        return session;
    }

    /// <summary>Evicts one idle session that has received only its start message.</summary>
    private bool TryEvictHalfOpenSession(Instant now)
    {
        foreach (var session in _sessionsByPeer.Values)
        {
            if (
                session.IsHalfOpen
                && session.State == StopAndWaitSessionState.Receiving
                && session.ExpiresAt - now <= IdleTimeout - HalfOpenEvictionAge
            )
            {
                effects.DiscardFile(session.Id);
                RemoveSession(session);
                return true;
            }
        }

        return false;
    }

    private void HandleData(Instant now, PeerEndPoint from, long sequence, ReadOnlySpan<byte> bytes, int maxAckSize)
    {
        if (!_sessionsByPeer.TryGetValue(from, out var session))
        {
            effects.ReportUnknownPeer(from);
            return;
        }

        if (sequence == session.ExpectedSequenceNumber)
        {
            if (session.State == StopAndWaitSessionState.Receiving)
            {
                HandleInOrderData(now, session, bytes);
            }

            return; // Do not acknowledge the file's last message until the host has stored the file.
        }

        if (sequence < session.ExpectedSequenceNumber)
        {
            effects.ReportSessionEvent(
                StopAndWaitSessionEvent.DuplicateReceived,
                from,
                session.StartMessage,
                session.ReceivedBytes
            );
        }

        ResetIdleDeadline(now, session);
        var isFromPreviousSession = session.IsHalfOpen && sequence + 1 == session.PreviousSessionFinalAckNumber;
        SendDataAck(
            from,
            isFromPreviousSession ? session.PreviousSessionFinalAckNumber : session.ExpectedSequenceNumber,
            maxAckSize
        );
    }

    private void HandleInOrderData(Instant now, StopAndWaitSession session, ReadOnlySpan<byte> bytes)
    {
        ResetIdleDeadline(now, session);
        var accepted = bytes[..(int)Math.Min(bytes.Length, session.StartMessage.FileSize - session.ReceivedBytes)];
        if (!accepted.IsEmpty && !effects.TryWriteFileData(session.Id, accepted))
        {
            return;
        }

        session.ReceivedBytes += accepted.Length;
        session.DuplicateStartReceivedAt = Instant.DistantPast;
        effects.ReportSessionEvent(
            StopAndWaitSessionEvent.Progress,
            session.Peer,
            session.StartMessage,
            session.ReceivedBytes
        );
        if (session.HasReceivedAllBytes)
        {
            BeginStoringFile(session);
            return;
        }

        session.ExpectedSequenceNumber++;
        SendDataAck(session.Peer, session.ExpectedSequenceNumber);
    }

    private void BeginStoringFile(StopAndWaitSession session)
    {
        session.State = StopAndWaitSessionState.Storing;
        UnscheduleDeadline(session); // No timeout is needed, because the host always reports a result.
        effects.FinishFile(session.Id);
    }

    private static void ResetIdleDeadline(Instant now, StopAndWaitSession session)
    {
        if (session.State == StopAndWaitSessionState.Receiving)
        {
            session.ExpiresAt = now + IdleTimeout;
        }
    }

    private void ScheduleDeadline(StopAndWaitSession session, Instant deadline)
    {
        UnscheduleDeadline(session);
        (session.ExpiresAt, session.NextExpiryCheckAt) = (deadline, deadline);
        _deadlines.Add((deadline.Microseconds, session.Id));
    }

    private void UnscheduleDeadline(StopAndWaitSession session) =>
        _deadlines.Remove((session.NextExpiryCheckAt.Microseconds, session.Id));

    private void SendStartAck(StopAndWaitSession session)
    {
        session.IsStartAcknowledged = true;
        Span<byte> ack = stackalloc byte[StopAndWaitCodec.MaxAckSize];
        effects.SendDatagram(
            session.Peer,
            ack[
                ..StopAndWaitCodec.WriteStartAck(
                    ack,
                    session.StartMessage.SequenceNumber + 1,
                    options.MaxDatagramSize,
                    session.StartMessage.SupportsFastMode && options.SupportsFastMode
                )
            ]
        );
    }

    private void SendDataAck(PeerEndPoint to, long nextSequence, int maxAckSize = int.MaxValue)
    {
        Span<byte> ack = stackalloc byte[StopAndWaitCodec.MaxAckSize];
        var size = StopAndWaitCodec.WriteDataAck(ack, nextSequence);
        if (size <= maxAckSize)
        {
            effects.SendDatagram(to, ack[..size]);
        }
    }

    private void RemoveSession(StopAndWaitSession session)
    {
        _sessionsByPeer.Remove(session.Peer);
        _sessionsById.Remove(session.Id);
        UnscheduleDeadline(session);
    }
}
