using Ordo.Primitives;

namespace Ordo.Classics.Core.Sequencer;

/// <summary>
/// Tracks which IDs one server has acknowledged. The sequencer uses this class to send IDs in order and to resend
/// missed IDs.
/// </summary>
/// <remarks>
/// <para>
/// The protocol has no way to ask a server for its last ID, or to make a server skip ahead. After a failure, the
/// sequencer therefore resends the last acknowledged ID as a probe. A server that still has its state acknowledges the
/// probe at once, and sending resumes from there. A server that lost its state waits for ID 1 and cannot acknowledge
/// the probe, so the sequencer resends all IDs. Resending them needlessly costs only time, because servers do not
/// deliver duplicates.
/// </para>
/// <para>
/// This class works around three bugs in the original course project's servers. First, such a server queues an ID that
/// arrives early, but closes the connection without responding. Second, when the missing ID arrives, the server
/// acknowledges that ID and the queued IDs in one response. Third, a duplicate ID blocks the server's queue until the
/// server restarts. Because of the third bug, an ID is resent only after a failure.
/// </para>
/// </remarks>
/// <param name="port">The server's port, which is also its node number.</param>
/// <param name="lastAcknowledgedId">The last ID that the server is known to have delivered.</param>
/// <param name="window">How many IDs may await acknowledgment, from 1 to <see cref="MaxInFlightIds"/>.</param>
internal sealed class ServerDeliveryProgress(int port, long lastAcknowledgedId, int window)
{
    /// <summary>
    /// The maximum number of unacknowledged IDs per server. Sending several IDs at once lets the server store them with
    /// one flush. Each ID uses a connection, so the limit must fit in the listen backlog of the original project's
    /// servers. An overflow would delay a connection by a second.
    /// </summary>
    public const int MaxInFlightIds = 10;

    /// <summary>How long the sequencer waits before it reconnects after a failure.</summary>
    public static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// After a failure, the sequencer resends the last acknowledged ID as a probe. If the server does not acknowledge
    /// the probe within this time, the sequencer starts again from ID 1.
    /// </summary>
    public static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long an ID may remain unacknowledged before it counts as lost. This is generous, because a server that is
    /// merely slow still has the ID, and should not get a duplicate.
    /// </summary>
    public static readonly TimeSpan ResendTimeout = TimeSpan.FromSeconds(10);

    private State _state = State.Streaming;
    private long _lastSentId = lastAcknowledgedId;

    /// <summary>
    /// The last ID that the sequencer resent as a probe without getting an acknowledgment. The server may still have
    /// this ID in its queue.
    /// </summary>
    private long _unacknowledgedProbeId;

    private enum State
    {
        /// <summary>The sequencer sends IDs in order, up to the limit on unacknowledged IDs.</summary>
        Streaming,

        /// <summary>A connection has failed. Nothing is sent for <see cref="ReconnectDelay"/>.</summary>
        Paused,

        /// <summary>The last acknowledged ID has been sent again, to learn whether the server still has it.</summary>
        Probing,

        /// <summary>
        /// The server did not acknowledge the resent ID, so the sequencer has started again from ID 1.
        /// </summary>
        ResendingFromFirstId,
    }

    public int Port => port;

    /// <summary>The last ID that the server is known to have delivered.</summary>
    public long LastAcknowledgedId { get; private set; } = lastAcknowledgedId;

    /// <summary>Whether the sequencer waits for this server's acknowledgment before it answers a client.</summary>
    public bool IsLive { get; set; }

    /// <summary>Whether a failure has left the sequencer unsure which ID the server delivered last.</summary>
    public bool IsRecovering => _state != State.Streaming;

    /// <summary>
    /// The time at which the sequencer began to wait for an acknowledgment or a reconnect, or
    /// <see cref="Instant.DistantFuture"/> if it is not waiting.
    /// </summary>
    public Instant WaitStartedAt { get; private set; } = Instant.DistantFuture;

    public Instant NextTickAt =>
        _state switch
        {
            State.Paused => WaitStartedAt + ReconnectDelay,
            State.Probing => WaitStartedAt + ProbeTimeout,
            _ => WaitStartedAt + ResendTimeout,
        };

    /// <summary>Sends the next IDs, up to the limit on unacknowledged IDs.</summary>
    public void SendPendingIds(long lastIssuedId, Instant now, Effects<SequencerMessage> effects)
    {
        if (IsRecovering)
        {
            return;
        }

        var last = Math.Min(lastIssuedId, LastAcknowledgedId + window);

        // After a failure, the sequencer resends the last acknowledged ID as a probe. A server that lost its state
        // queues the probe until all lower IDs arrive, and then acknowledges it. Send only the lower IDs for now, so
        // that the server does not receive a queued ID twice.
        if (LastAcknowledgedId < _unacknowledgedProbeId - 1)
        {
            last = Math.Min(last, _unacknowledgedProbeId - 1);
        }

        while (_lastSentId < last)
        {
            _lastSentId++;
            WaitStartedAt = Instant.Min(WaitStartedAt, now);
            Send(_lastSentId, effects);
        }
    }

    /// <summary>Handles an acknowledgment. It covers all lower IDs, because servers deliver in order.</summary>
    public void OnAcknowledgment(long id, Instant now)
    {
        if (_state == State.Streaming && id > LastAcknowledgedId)
        {
            LastAcknowledgedId = id;
            _lastSentId = Math.Max(_lastSentId, id);
            WaitStartedAt = _lastSentId > id ? now : Instant.DistantFuture;
        }
        else if (IsRecovering && id >= LastAcknowledgedId)
        {
            ResumeSendingAfter(id);
        }
        else if (_state == State.ResendingFromFirstId)
        {
            // The server acknowledged a low ID but not the probe (its last acknowledged ID, sent again). The server has
            // therefore lost IDs that it acknowledged earlier.
            _unacknowledgedProbeId = LastAcknowledgedId;
            ResumeSendingAfter(id);
        }
    }

    /// <summary>Handles a connection that the server closed without an acknowledgment.</summary>
    /// <remarks>
    /// Only the lowest unacknowledged ID matters. The server may have queued the higher IDs, and may acknowledge them
    /// together with the lowest ID.
    /// </remarks>
    public void OnClosedWithoutAck(long id, Instant now, Effects<SequencerMessage> effects)
    {
        switch (_state)
        {
            case State.Probing when id == LastAcknowledgedId:
                RewindToFirstId(now, effects);
                break;
            case State.Streaming when id == LastAcknowledgedId + 1 && id <= _lastSentId:
            case State.ResendingFromFirstId when id == 1:
                TransitionTo(State.Paused, now);
                break;
        }
    }

    /// <summary>Handles a connection that could not be opened.</summary>
    public void OnDisconnected(Instant now)
    {
        // If no ID awaits acknowledgment, the failed connection was for an ID that has since been acknowledged, so the
        // failure can be ignored.
        if (WaitStartedAt != Instant.DistantFuture)
        {
            TransitionTo(State.Paused, now);
        }
    }

    public void Tick(Instant now, Effects<SequencerMessage> effects)
    {
        if (now < NextTickAt)
        {
            return;
        }

        if (_state == State.Probing || LastAcknowledgedId <= 1)
        {
            RewindToFirstId(now, effects);
        }
        else
        {
            TransitionTo(State.Probing, now);
            Send(LastAcknowledgedId, effects);
        }
    }

    private void RewindToFirstId(Instant now, Effects<SequencerMessage> effects)
    {
        TransitionTo(State.ResendingFromFirstId, now);
        Send(1, effects);
    }

    private void ResumeSendingAfter(long id)
    {
        LastAcknowledgedId = id;
        _lastSentId = id;
        TransitionTo(State.Streaming, Instant.DistantFuture);
    }

    private void TransitionTo(State state, Instant waitingSince)
    {
        _state = state;
        WaitStartedAt = waitingSince;
    }

    private void Send(long id, Effects<SequencerMessage> effects) =>
        effects.Send(Address.ForNode(port), SequencerMessage.Broadcast(id));
}
