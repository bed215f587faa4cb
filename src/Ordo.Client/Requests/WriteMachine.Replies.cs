using Google.Protobuf;
using Ordo.Client.Connections;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

// Decides what follows the end of an attempt, which is a result, an error for the caller, or a retry.
internal sealed partial class WriteMachine<TConnection>
{
    /// <summary>
    /// The merged requests whose groups the current frame of replies has rejected as too large, for example because the
    /// sequence has too few IDs left. Each is sent again on its own.
    /// </summary>
    private readonly Stack<PendingRequest> _unservedRequests = new();
    private int _answeredCountInLastFrame;
    private bool _hasStreamReplied;

    /// <summary>Handles a frame of replies. Returns false if the driver must now close the stream.</summary>
    /// <param name="hasClientMoved">Whether new calls use another connection than the stream does.</param>
    public bool OnReplyFrame(ExecuteResponse frame, bool hasClientMoved, TimeSpan now)
    {
        _now = now;
        _streamSilentSince = now;
        _hasStreamReplied = true;
        _unansweredItemCount -= frame.Items.Count;
        var pendingCount = PendingCount;
        var evidence = MemberEvidence.None;
        foreach (var item in frame.Items)
        {
            evidence |= GetEvidence(item.Problem?.GetErrorCode());
            if (_window.FindGroup(item.RequestNumber) is not { } group)
            {
                continue;
            }

            for (var number = group.FirstNumber; number <= group.LastNumber; number++)
            {
                if (_window.Find(number) is { } request)
                {
                    HandleReply(request, item);
                }
            }
        }

        _answeredCountInLastFrame = pendingCount - PendingCount;
        RecordProgress(_answeredCountInLastFrame + _unservedRequests.Count);
        RequeueUnservedRequests();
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
    /// Handles the end of the stream, or the failure to open one. The next stream sends the unanswered requests again.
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
        foreach (var request in _window.ListRequests().Where(request => request.Kind == WriteKind.Streamed))
        {
            request.Outcome = request.Outcome.AfterNoReply(mayHaveBeenAccepted: !wasDrained);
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
        _callsInFlight.Remove(call.Request);
        Complete(call.Request, reply, index: null);
        RecordProgress(call.Request.HasSession ? 1 : 0);
        RecordEvidence(call.Connection, MemberEvidence.CanWrite);
        Advance();
    }

    public void OnCallFailed(WriteCall<TConnection> call, MemberCallException failure, TimeSpan now)
    {
        _now = now;
        var request = call.Request;
        _callsInFlight.Remove(request);
        request.WasSent = call.IsRetry || failure.WasRequestSent;
        request.Outcome =
            request.Kind == WriteKind.Expiring ? default : request.Outcome.AfterFailedCall(failure, request.HasSession);
        var rejection = failure.ToRejectionOrNull();
        if (failure.Problem is null && rejection is null)
        {
            HandleLostCall(call, failure);
        }
        else
        {
            HandleError(request, failure.ErrorCode, failure.Message, rejection);
            RecordProgress(request is { HasSession: true, IsPending: false } ? 1 : 0);
            RecordEvidence(
                call.Connection,
                failure.ErrorCode is null ? MemberEvidence.None : GetEvidence(failure.ErrorCode)
            );
        }

        Advance();
    }

    private bool MayNeedNewToken(OrdoErrorCode? code) =>
        code == OrdoErrorCode.Unauthenticated && settings.CanTokenChange;

    /// <summary>Handles the reply to an item, for one of the requests that the item represents.</summary>
    private void HandleReply(PendingRequest request, ResponseItem item)
    {
        var (answer, index) = RequestMerger.FindAnswer(item, request.IndexInGroup);
        if (answer is not Problem problem)
        {
            Complete(request, answer, index);
            return;
        }

        var code = problem.GetErrorCode();
        if (item.NextGroup is not null)
        {
            // The session has stored this error with the results of the group, so every attempt gets it. It therefore
            // replaces all doubt about earlier attempts, and a retry could not change it.
            request.Outcome = default(WriteOutcome).AfterError(code, hasSession: false);
            Fail(request, problem.ToRejectionOrNull() ?? new OrdoOutcomeUnknownException(problem.Detail));
            return;
        }

        request.Outcome = request.Outcome.AfterError(code, hasSession: true);

        // A part of a group can fit where the whole does not. While an earlier attempt is in doubt, however, only the
        // identical item may be sent.
        var isGroupTooLarge = request.Group.IsMerged && code is OrdoErrorCode.Exhausted or OrdoErrorCode.QuotaExceeded;
        if (isGroupTooLarge && !request.Outcome.MayHaveTakenEffect)
        {
            _unservedRequests.Push(request);
            return;
        }

        // A stream keeps the token with which it was opened, so only a new stream can use a new token.
        _mustReplaceStream |= MayNeedNewToken(code);
        HandleError(request, code, problem.Detail, problem.ToRejectionOrNull());
    }

    private void Complete(PendingRequest request, IMessage reply, int? index)
    {
        if (request == _sessionCreation)
        {
            _sessionCreation = null;
            SessionId = ((CreateSessionResponse)reply).Id;
            RewindToOldestRequest();
        }
        else
        {
            _effects.EndedWrites.Add((request, request.TryStoreResult(reply, index)));
        }

        End(request);
    }

    /// <summary>
    /// Puts the <see cref="_unservedRequests"/> at the front of the backlog, to be sent on their own.
    /// </summary>
    /// <remarks>They need new numbers, because the session may have stored the responses of their groups.</remarks>
    private void RequeueUnservedRequests()
    {
        while (_unservedRequests.TryPop(out var request))
        {
            Unlink(request);
            request.Outcome = default;
            request.IsMergeable = false;
            request.WasSent = false;
            request.IsHeldBack = true;
            request.Node = _backlog.AddFirst(request);
        }
    }

    /// <summary>Handles a member's error. The request's <see cref="WriteOutcome"/> must already include it.</summary>
    /// <param name="rejection">The exception for the caller, if the error is a rejection.</param>
    private void HandleError(PendingRequest request, OrdoErrorCode? code, string message, OrdoException? rejection)
    {
        request.LastError = message;
        if (request.HasSession && code?.RequiresNewSession() == true)
        {
            _isSessionLost = true;
        }
        else if (request.HasSession && code == OrdoErrorCode.ResponseQuotaExceeded)
        {
            // The cluster waits for the rejected item's number, so that request must not disappear in a larger group.
            request.IsMergeable &= request.RequestNumber != request.Group.LastNumber;
            request.IsHeldBack = true;
            _throttle.Pause(_now);
        }
        else if (MayNeedNewToken(code) && !request.HasRetriedWithNewToken)
        {
            request.HasRetriedWithNewToken = true;
            Retry(request, withBackoff: false);
        }
        else if (rejection is null || MayResolveDoubt(request, code))
        {
            Retry(request, withBackoff: true);
        }
        else
        {
            Fail(request, rejection);
        }

        // A call that was in flight when the client closed must not wait for a new session or for the end of a pause.
        if (IsClosed && request.IsPending)
        {
            Fail(request, CreateClosedError());
        }
    }

    /// <summary>
    /// Returns whether a rejected write is sent again, because an earlier attempt may have succeeded.
    /// </summary>
    /// <remarks>
    /// A rejection that a session would not store, such as one for low disk space, can pass. A later attempt then finds
    /// the earlier result, which may be a number that would otherwise be lost. A unary call in the session gives up
    /// instead, because it would hold up the window and thus all requests for IDs.
    /// </remarks>
    private static bool MayResolveDoubt(PendingRequest request, OrdoErrorCode? rejection) =>
        request is { Outcome.IsInDoubt: true, Kind: WriteKind.Streamed or WriteKind.Idempotent }
        && rejection is { } code
        && !ErrorTable.Get(code).IsStoredInSession;

    /// <summary>Handles a unary call that has ended without an answer from the member.</summary>
    private void HandleLostCall(WriteCall<TConnection> call, MemberCallException failure)
    {
        // If the write had little time left, its timeout says nothing about the member.
        var hadLittleTime = call.Request.Deadline - call.SentAt <= GetStallTimeout(call.Request.PayloadBytes);
        if (!IsClosed && !failure.WasInterrupted && !(failure.IsTimeout && hadLittleTime))
        {
            _effects.FailedConnections.Add((call.Connection, failure.Message));
        }

        if (failure is { IsTimeout: true, WasRequestSent: true })
        {
            call.Request.LastError ??= MemberCallException.TimeoutAdvice;
        }
        else if (call.Request.Kind == WriteKind.Unrepeatable && failure.WasRequestSent)
        {
            call.Request.LastError = failure.Message;
        }

        // The retry needs no delay of its own, because the driver backs off before it connects again.
        Retry(call.Request, withBackoff: false);
    }

    /// <summary>Schedules the next attempt, or fails the write if it must not have another.</summary>
    private void Retry(PendingRequest request, bool withBackoff)
    {
        var remaining = request.Deadline - _now;
        if (IsClosed)
        {
            Fail(request, CreateClosedError());
        }
        else if (request.Kind == WriteKind.Unrepeatable && request.Outcome.MayHaveTakenEffect)
        {
            Fail(request, new OrdoOutcomeUnknownException(request.LastError!));
        }
        else if (request.IsCanceled && !request.Outcome.MayHaveTakenEffect)
        {
            Fail(request, new OrdoUnavailableException("The call was canceled, and its request was not executed."));
        }
        else if (!settings.RetryPolicy.AllowsRetry(remaining))
        {
            Fail(request, DescribeTimeout(request));
        }
        else if (withBackoff)
        {
            Delay(request, settings.RetryPolicy.GetDelay(request.RetryCount++, remaining));
        }
        else
        {
            MakeDue(request);
        }
    }

    private void Delay(PendingRequest request, TimeSpan delay)
    {
        request.RetryAt = _now + delay;
        if (!request.HasSession)
        {
            request.Node = _delayedCalls.AddLast(request);
        }
    }
}
