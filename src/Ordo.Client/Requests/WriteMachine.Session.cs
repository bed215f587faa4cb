using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

// Creates the client session when a write needs it, replaces it after it has ended, and frees its stored responses.
internal sealed partial class WriteMachine<TConnection>
{
    /// <summary>How long the session must be idle before the client acknowledges its last responses.</summary>
    public static readonly TimeSpan AcknowledgmentDelay = TimeSpan.FromMilliseconds(1500);

    /// <summary>The write that is creating the session, or null. It is retried like any other write.</summary>
    private Batch? _sessionCreation;

    /// <summary>
    /// Whether the session has become unusable. The machine sends nothing more in it, but awaits the attempts that are
    /// in flight, because their replies can still bring a result or show that they had no effect.
    /// </summary>
    private bool _isSessionLost;
    private int _lostSessionCountSinceProgress;
    private ulong _nextNumberAtLastTick = 1;

    /// <summary>The ID of the session, or 0 if none is open.</summary>
    public ulong SessionId { get; private set; }

    /// <summary>When a machine that is not busy needs one more <see cref="Tick"/>, or null if it needs none.</summary>
    public TimeSpan? AcknowledgeAt { get; private set; }

    private bool NeedsSession => _window.Count > 0 || _backlog.Count > 0;

    /// <summary>Starts to create a session if batches wait for one, and gives up if none waits any longer.</summary>
    private void UpdateSessionCreation()
    {
        if (SessionId == 0 && NeedsSession && _sessionCreation is null)
        {
            _sessionCreation = new Batch(new CreateSessionRequest(), WriteKind.Expiring);
            Begin(_sessionCreation);
            var delay = settings.RetryPolicy.GetDelayBeforeNewSession(_lostSessionCountSinceProgress);
            if (delay == TimeSpan.Zero)
            {
                MakeDue(_sessionCreation);
                return;
            }

            _sessionCreation.LastError =
                $"{_lostSessionCountSinceProgress} client sessions in a row became unusable. Check that the user's "
                + "quota is large enough for all of its clients.";
            Delay(_sessionCreation, delay);
        }
        else if (_sessionCreation is { Outcome.IsAwaitingReply: false } && !NeedsSession)
        {
            End(_sessionCreation);
            _sessionCreation = null;
        }
    }

    /// <summary>
    /// Fails the batches that may have been executed in the lost session, because a new session would not recognize
    /// their retries. All other batches move to the new session.
    /// </summary>
    private void ForgetSession()
    {
        _isSessionLost = false;
        _lostSessionCountSinceProgress++;
        SessionId = 0;
        foreach (var batch in _window.ListBatches().Where(static batch => batch.Outcome.MayHaveTakenEffect))
        {
            var cause = new OrdoOutcomeUnknownException(
                "Its client session has ended or is shared with a copy of this process, so the result cannot be "
                    + $"retrieved.{batch.RetryAdvice}"
            );
            Fail(batch, cause);
        }
    }

    /// <summary>Records that the cluster has answered this many batches of the session.</summary>
    private void RecordProgress(int answeredCount)
    {
        if (answeredCount > 0)
        {
            _lostSessionCountSinceProgress = 0;
            _throttle.RecordProgress(answeredCount, _now);
        }
    }

    /// <summary>Acknowledges the last responses of a session that has become idle, which frees their quota.</summary>
    /// <remarks>
    /// Each request acknowledges the responses before it, so a busy session needs no separate call. One attempt is
    /// enough, because the cluster evicts an idle session when it needs the space. A late acknowledgment has no effect.
    /// </remarks>
    private void AcknowledgeIfIdle()
    {
        if (SessionId == 0 || IsClosed)
        {
            AcknowledgeAt = null;
        }
        else if (_window.Count > 0 || _window.NextRequestNumber != _nextNumberAtLastTick)
        {
            _nextNumberAtLastTick = _window.NextRequestNumber;
            AcknowledgeAt = _now + AcknowledgmentDelay;
        }
        else if (AcknowledgeAt <= _now)
        {
            AcknowledgeAt = null;
            _effects.Acknowledgment = new() { Id = SessionId, LowestPending = _window.NextRequestNumber };
        }
    }
}
