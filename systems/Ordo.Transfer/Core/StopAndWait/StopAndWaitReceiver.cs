using Ordo.Primitives;

namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>The receiving half of the classic protocol, for many clients at once.</summary>
/// <remarks>
/// There is a session for each address and port. The shell calls <see cref="HandleDatagram"/> with each datagram,
/// <see cref="Tick"/> at the <see cref="NextTickAt"/>, and tells what became of each file it was to finish. The last
/// message of a file, and the start of an empty one, is acknowledged once the file stands under its name; every message
/// before once the shell has taken its bytes over. No answer is longer than what it answers, but for one byte that the
/// acknowledgement of a start may have more: forging addresses gains nothing.
/// </remarks>
internal sealed class StopAndWaitReceiver(StopAndWaitReceiverOptions options, IStopAndWaitReceiverEffects effects)
{
    /// <summary>How long an unfinished session may be silent.</summary>
    public static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(3);

    /// <summary>How long a finished session still repeats its last acknowledgement.</summary>
    public static readonly TimeSpan FinishedSessionLingerTime = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Two starts at least this far apart, without data between, come from a client that began anew at its old port.
    /// </summary>
    /// <remarks>Clients repeat a start after 0.5 s; what the network doubles comes at nearly the same time.</remarks>
    public static readonly TimeSpan MinStartGapForClientRestart = TimeSpan.FromSeconds(0.4);

    /// <summary>
    /// With too many sessions, one without data gives way after this time: a client that is there is heard sooner.
    /// </summary>
    public static readonly TimeSpan HalfOpenEvictionAge = TimeSpan.FromSeconds(1);

    private readonly Dictionary<PeerEndPoint, StopAndWaitSession> _sessionsByPeer = [];
    private readonly Dictionary<long, StopAndWaitSession> _sessionsById = [];

    /// <summary>
    /// When to look at which session: one entry for each that waits for its client, put back when it comes too early.
    /// </summary>
    private readonly SortedSet<(long DueAt, long Id)> _deadlines = [];

    private long _lastSessionId;

    /// <summary>When <see cref="Tick"/> is due: then or somewhat later a session is over.</summary>
    public Instant NextTickAt => _deadlines.Count > 0 ? new Instant(_deadlines.Min.DueAt) : Instant.DistantFuture;

    public int SessionCount => _sessionsByPeer.Count;

    /// <summary>How many senders another protocol serves: they count against the same limit.</summary>
    public int FastModeSessionCount { get; set; }

    /// <summary>
    /// How many of them are looked at when their time has come: those whose file is not just being stored.
    /// </summary>
    public int ScheduledDeadlineCount => _deadlines.Count;

    /// <summary>Takes a datagram. What is no message, or too long, is ignored.</summary>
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

    /// <summary>The file of a session stands under its name.</summary>
    public void OnFileStored(Instant now, long id)
    {
        if (!_sessionsById.TryGetValue(id, out var session))
        {
            return; // Replaced meanwhile.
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

    /// <summary>The disk could not take the file of a session; the shell has dropped what it had of it.</summary>
    public void OnStoreFailed(long id)
    {
        if (_sessionsById.TryGetValue(id, out var session))
        {
            RemoveSession(session);
        }
    }

    /// <summary>
    /// Forgets this client's session if it has no data yet, without a word: another protocol goes on with it.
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
    /// The start of a session came again, from a client that missed the answer, or from one that began anew.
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
                SendStartAck(session); // The other protocol has words for what is wrong.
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

    /// <summary>Removes a session of which only a start came, and that a while ago.</summary>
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

            return; // The last message again, while the disk is at it: there is no answer yet.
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
        UnscheduleDeadline(session); // The disk takes its time, and answers in any case.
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
