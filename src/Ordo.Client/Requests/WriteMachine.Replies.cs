using Google.Protobuf;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

// Decides what follows the end of an attempt, which is a result, an error for the caller, or a retry.
internal sealed partial class WriteMachine<TConnection>
{
    /// <summary>The newest batch that has resulted from a split. It may have left the backlog by now.</summary>
    private Batch? _lastSplitPart;
    private bool _hasStreamReplied;

    /// <summary>Handles a frame of replies. Returns false if the driver must now close the stream.</summary>
    /// <param name="hasClientMoved">Whether new calls use another connection than the stream does.</param>
    public bool OnReplyFrame(ExecuteResponse frame, bool hasClientMoved, TimeSpan now)
    {
        _now = now;
        _streamSilentSince = now;
        _hasStreamReplied = true;
        _unansweredItemCount -= frame.Items.Count;
        var answeredCount = 0;
        var evidence = MemberEvidence.None;
        foreach (var item in frame.Items)
        {
            evidence |= GetEvidence(item.Problem?.GetErrorCode());
            if (_window.Find(item.RequestNumber) is { Kind: WriteKind.Streamed, Outcome.IsAwaitingReply: true } batch)
            {
                HandleReply(batch, item);
                answeredCount += batch.IsPending ? 0 : 1;
            }
        }

        RecordProgress(answeredCount);
        RecordEvidence(_streamConnection!, evidence);
        Advance();

        // Before it follows the client to the leader, the stream stops sending and awaits its replies. New requests
        // could otherwise overtake those that the follower is still forwarding.
        _mustReplaceStream |= hasClientMoved;
        return !_mustReplaceStream || _unansweredItemCount > 0;
    }

    /// <summary>Stops sending on a stream that accepts no more frames. Its replies can still arrive.</summary>
    public void OnSendFailed() => _mustReplaceStream = true;

    /// <summary>
    /// Handles the end of the stream, or the failure to open one. The next stream sends the unanswered batches again.
    /// </summary>
    /// <param name="failure">Null if the driver has closed the stream because of <see cref="OnReplyFrame"/>.</param>
    public void OnStreamClosed(TConnection connection, MemberCallException? failure)
    {
        // A member replies to every request that it has accepted before it ends a stream as unavailable, or because
        // the token has expired. It checks the cluster ID and the credentials before it accepts the first request.
        var wasDrained =
            failure
            is { IsClusterMismatch: true }
                or { ErrorCode: OrdoErrorCode.Unavailable or OrdoErrorCode.Unauthenticated }
                or { ErrorCode: OrdoErrorCode.TooManyFailures };
        foreach (var batch in _window.ListBatches().Where(batch => batch.Kind == WriteKind.Streamed))
        {
            batch.Outcome = batch.Outcome.AfterNoReply(mayHaveBeenAccepted: !wasDrained);
        }

        // If only the token has expired, the connection still works, and other calls share it.
        var hasTokenExpired = _hasStreamReplied && MayNeedNewToken(failure?.ErrorCode);
        if (failure is { WasInterrupted: false } && !hasTokenExpired)
        {
            _effects.FailedConnections.Add((connection, failure.Message));
        }

        _streamConnection = null;
        _hasStreamReplied = false;
        _unansweredItemCount = 0;
        Advance();
    }

    public void OnCallSucceeded(WriteCall<TConnection> call, IMessage reply, TimeSpan now)
    {
        _now = now;
        _callsInFlight.Remove(call.Batch);
        Complete(call.Batch, reply);
        RecordProgress(call.Batch.HasSession ? 1 : 0);
        RecordEvidence(call.Connection, MemberEvidence.CanWrite);
        Advance();
    }

    public void OnCallFailed(WriteCall<TConnection> call, MemberCallException failure, TimeSpan now)
    {
        _now = now;
        var batch = call.Batch;
        _callsInFlight.Remove(batch);
        batch.WasSent = call.IsRetry || failure.WasRequestSent;
        batch.Outcome =
            batch.Kind == WriteKind.Expiring ? default : batch.Outcome.AfterFailedCall(failure, batch.HasSession);
        var rejection = failure.ToRejectionOrNull();
        if (failure.Problem is null && rejection is null)
        {
            HandleLostCall(call, failure);
        }
        else
        {
            HandleError(batch, failure.ErrorCode, failure.Message, rejection);
            RecordProgress(batch is { HasSession: true, IsPending: false } ? 1 : 0);
            RecordEvidence(
                call.Connection,
                failure.ErrorCode is null ? MemberEvidence.None : GetEvidence(failure.ErrorCode)
            );
        }

        Advance();
    }

    private bool MayNeedNewToken(OrdoErrorCode? code) =>
        code == OrdoErrorCode.Unauthenticated && settings.CanTokenChange;

    private void HandleReply(Batch batch, ResponseItem item)
    {
        if (item.Problem is not { } problem)
        {
            var reply = item.Next ?? item.NextGroup ?? item.Publish ?? item.AcquireLock ?? (IMessage?)item.ReleaseLock;
            Complete(batch, reply);
            return;
        }

        var code = problem.GetErrorCode();
        batch.Outcome = batch.Outcome.AfterError(code, hasSession: true);

        // These rejections can be due to one of the callers, or to their number. The others apply to each caller alike.
        var mayPartSucceed = code is OrdoErrorCode.Invalid or OrdoErrorCode.Exhausted or OrdoErrorCode.QuotaExceeded;
        if (mayPartSucceed && batch is { IsMerged: true, Outcome.MayHaveTakenEffect: false })
        {
            Split(batch);
            return;
        }

        // A stream keeps the token with which it was opened, so only a new stream can use a new token.
        _mustReplaceStream |= MayNeedNewToken(code);
        HandleError(batch, code, problem.Detail, problem.ToRejectionOrNull());
    }

    private void Complete(Batch batch, IMessage? reply)
    {
        if (batch == _sessionCreation)
        {
            _sessionCreation = null;
            SessionId = ((CreateSessionResponse)reply!).Id;
            RewindToOldestBatch();
        }
        else
        {
            batch.Complete(reply, _effects.EndedCallers);
        }

        End(batch);
    }

    /// <summary>Sends each caller's request on its own, before all batches that have not been sent yet.</summary>
    /// <remarks>The parts get new numbers, because the session may have stored the response of the whole.</remarks>
    private void Split(Batch batch)
    {
        End(batch);
        batch.DropCanceled(_effects.EndedCallers);
        foreach (var part in batch.Split())
        {
            Begin(part);
            part.Node = _lastSplitPart?.Node is { } last ? _backlog.AddAfter(last, part) : _backlog.AddFirst(part);
            _lastSplitPart = part;
        }
    }

    /// <summary>Handles a member's error. The batch's <see cref="WriteOutcome"/> must already include it.</summary>
    /// <param name="rejection">The exception for the caller, if the error is a rejection.</param>
    private void HandleError(Batch batch, OrdoErrorCode? code, string message, OrdoException? rejection)
    {
        batch.LastError = message;
        if (batch.HasSession && code?.RequiresNewSession() == true)
        {
            _isSessionLost = true;
        }
        else if (batch.HasSession && code == OrdoErrorCode.ResponseQuotaExceeded)
        {
            batch.IsHeldBack = true;
            _throttle.Pause(_now);
        }
        else if (MayNeedNewToken(code) && !batch.HasRetriedWithNewToken)
        {
            batch.HasRetriedWithNewToken = true;
            Retry(batch, withBackoff: false);
        }
        else if (rejection is null || MayResolveDoubt(batch, code))
        {
            batch.WasRejectedInDoubt |= rejection is not null;
            Retry(batch, withBackoff: true);
        }
        else
        {
            Fail(batch, rejection);
        }

        // A call that was in flight when the client closed must not wait for a new session or for the end of a pause.
        if (IsClosed && batch.IsPending)
        {
            Fail(batch, CreateClosedError());
        }
    }

    /// <summary>
    /// Returns whether a rejected batch is sent again, because an earlier attempt may have succeeded.
    /// </summary>
    /// <remarks>
    /// A rejection that a session would not store, such as one for low disk space, can pass. A later attempt then finds
    /// the earlier result, which may be a number that would otherwise be lost. A streamed batch tries this until it
    /// would hold up the window. A unary call in the session gives up at once, because it can hold up the others.
    /// </remarks>
    private static bool MayResolveDoubt(Batch batch, OrdoErrorCode? rejection) =>
        batch is { Outcome.IsInDoubt: true, Kind: WriteKind.Streamed or WriteKind.Idempotent }
        && rejection is { } code and not OrdoErrorCode.Invalid
        && !ErrorTable.Get(code).IsStoredInSession;

    /// <summary>Handles a unary call that has ended without an answer from the member.</summary>
    private void HandleLostCall(WriteCall<TConnection> call, MemberCallException failure)
    {
        // If the write had little time left, its timeout says nothing about the member.
        var hadLittleTime = call.Batch.Deadline - call.SentAt <= GetStallTimeout(call.Batch.RequestBytes);
        if (!IsClosed && !failure.WasInterrupted && !failure.WasQueued && !(failure.IsTimeout && hadLittleTime))
        {
            _effects.FailedConnections.Add((call.Connection, failure.Message));
        }

        if (failure is { IsTimeout: true, WasRequestSent: true })
        {
            call.Batch.LastError ??= MemberCallException.TimeoutAdvice;
        }
        else if (call.Batch.Kind == WriteKind.Unrepeatable && failure.WasRequestSent)
        {
            call.Batch.LastError = failure.Message;
        }

        // The retry needs no delay of its own, because the driver backs off before it connects again.
        Retry(call.Batch, withBackoff: false);
    }

    /// <summary>Schedules the next attempt, and fails the callers that must not have another.</summary>
    private void Retry(Batch batch, bool withBackoff)
    {
        if (IsClosed)
        {
            Fail(batch, CreateClosedError());
            return;
        }

        if (batch.Kind == WriteKind.Unrepeatable && batch.Outcome.MayHaveTakenEffect)
        {
            Fail(batch, new OrdoOutcomeUnknownException(batch.LastError!));
            return;
        }

        batch.DropCanceled(_effects.EndedCallers);
        if (!settings.RetryPolicy.AllowsRetry(batch.Deadline - _now))
        {
            FailExpiredCallers(batch, _now + settings.RetryPolicy.MinTimeForAttempt);
        }

        EndIfEmpty(batch);
        if (batch.IsPending && withBackoff)
        {
            Delay(batch, settings.RetryPolicy.GetDelay(batch.RetryCount++, batch.Deadline - _now));
        }
        else if (batch.IsPending)
        {
            MakeDue(batch);
        }
    }

    private void Delay(Batch batch, TimeSpan delay)
    {
        batch.RetryAt = _now + delay;
        if (!batch.HasSession)
        {
            batch.Node = _delayedCalls.AddLast(batch);
        }
    }
}
