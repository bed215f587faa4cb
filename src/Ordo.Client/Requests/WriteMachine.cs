namespace Ordo.Client.Requests;

/// <summary>
/// Decides when each write of a client is sent, when it is sent again, and how it ends. It is a pure state machine,
/// which performs no I/O, reads no clock and takes no locks.
/// </summary>
/// <remarks>
/// <para>
/// A driver passes every event to the machine, sends the frames and calls that the machine has ready, and carries out
/// its <see cref="WriteEffects{TConnection}"/>. <see cref="WriteInvoker"/> does that with gRPC, and the simulator does
/// it with simulated members. Each <c>now</c> is a reading of the driver's monotonic clock.
/// </para>
/// <para>
/// The frequent writes share one gRPC stream, and all others are unary calls. The rules are the same for both. Writes
/// in the client session get consecutive numbers from a <see cref="RequestWindow"/>. A retry keeps its number, and the
/// cluster executes each number only once. A write without a session is sent again only if its <see cref="WriteKind"/>
/// makes that safe.
/// </para>
/// </remarks>
/// <typeparam name="TConnection">
/// The driver's connection to a member. The machine only compares and returns it.
/// </typeparam>
internal sealed partial class WriteMachine<TConnection>(WriteSettings settings)
    where TConnection : class
{
    /// <summary>The longest time between two calls of <see cref="Tick"/> while the machine is busy.</summary>
    public static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(20);

    private const int MaxWaitingRequests = 1_000_000;

    // A pending request is in the window, in one of the four lists, or a sessionless call in flight.
    private readonly RequestWindow _window = new();

    /// <summary>The requests that wait for a number, oldest first. It is empty unless the window is full.</summary>
    private readonly LinkedList<PendingRequest> _backlog = [];

    /// <summary>The unary calls in the session that wait for <see cref="_sessionCall"/> to end.</summary>
    private readonly LinkedList<PendingRequest> _queuedSessionCalls = [];

    /// <summary>The sessionless calls that can be sent now.</summary>
    private readonly LinkedList<PendingRequest> _dueCalls = [];

    /// <summary>The sessionless calls that wait for their <see cref="PendingRequest.RetryAt"/>.</summary>
    private readonly LinkedList<PendingRequest> _delayedCalls = [];

    /// <summary>
    /// The only unary call that may use the session now. Concurrent calls could overtake each other, so that a sequence
    /// would be updated before it has been created.
    /// </summary>
    private PendingRequest? _sessionCall;

    private WriteEffects<TConnection> _effects = new();
    private TimeSpan _now;
    private string _lastConnectionError = "";

    public bool IsClosed { get; private set; }

    /// <summary>How many writes have not ended yet.</summary>
    public int PendingCount { get; private set; }

    /// <summary>Whether the driver must keep calling <see cref="Tick"/>.</summary>
    public bool IsBusy => !IsClosed && (PendingCount > 0 || _unansweredItemCount > 0);

    /// <summary>Adds a write. Returns an error instead if the machine is closed or has too many writes.</summary>
    public Exception? Submit(PendingRequest request, TimeSpan now)
    {
        if (IsClosed)
        {
            return new ObjectDisposedException(typeof(OrdoClient).FullName);
        }

        if (PendingCount >= MaxWaitingRequests)
        {
            return new OrdoUnavailableException(
                $"The client has reached its limit of {MaxWaitingRequests} waiting requests. "
                    + "Retry after some have completed."
            );
        }

        _now = now;
        PendingCount++;
        request.IsPending = true;
        request.Kind = WriteKinds.Classify(request.Payload, settings.UseSessions);
        request.Deadline = now + request.Timeout;
        switch (request.Kind)
        {
            case WriteKind.Streamed when _window.HasCapacity:
                request.IsHeldBack = _throttle.IsSlowingDown;
                _window.Add(request);
                break;
            case WriteKind.Streamed:
                request.IsHeldBack = true;
                request.Node = _backlog.AddLast(request);
                break;
            case WriteKind.SessionCall:
                request.IsHeldBack = _sessionCall is not null;
                request.Node = _queuedSessionCalls.AddLast(request);
                break;
            default:
                request.Node = _dueCalls.AddLast(request);
                break;
        }

        Advance();
        return null;
    }

    /// <summary>
    /// Handles a caller that has stopped waiting. A write that may have taken effect continues, so that the application
    /// can still learn its result.
    /// </summary>
    /// <returns>The exception for the caller, or null if the write has already ended.</returns>
    public Exception? Cancel(PendingRequest request, TimeSpan now)
    {
        if (!request.IsPending)
        {
            return null;
        }

        _now = now;
        if (!request.Outcome.MayHaveTakenEffect)
        {
            End(request);
            Advance();
            return new OperationCanceledException(
                "The call was canceled before its request was executed. Nothing was changed in the cluster.",
                request.CancellationToken
            );
        }

        request.IsCanceled = true;
        var canceled = request.DetachCaller();
        return request.Kind == WriteKind.Expiring
            ? new OperationCanceledException(request.CancellationToken)
            : canceled;
    }

    /// <summary>Fails the expired writes, releases the retries that are due, and checks for silent members.</summary>
    /// <param name="lastConnectionError">Explains the timeout of a write that no member has answered.</param>
    public void Tick(TimeSpan now, string lastConnectionError)
    {
        _now = now;
        _lastConnectionError = lastConnectionError;
        FailWhere(request => UpdateDeadline(request) <= now ? DescribeTimeout(request) : null);
        if (_throttle.IsPauseOver(now) && !HasSessionAttemptsInFlight)
        {
            _throttle.Resume();
            RewindToOldestRequest();
        }

        ReleaseDueRetries(now);
        CheckForSilence();
        AcknowledgeIfIdle();
        Advance();
    }

    /// <summary>Handles an error that keeps the client from connecting to any member.</summary>
    /// <param name="isPermanent">
    /// False for a TLS or authentication error, which may pass. It fails only the writes that certainly had no effect,
    /// and the others keep waiting for their results.
    /// </param>
    public void OnNoUsableMember(OrdoException error, bool isPermanent)
    {
        // An open stream can still bring replies, for example while an embedded member is stopping.
        FailWhere(request =>
            !request.Outcome.IsAwaitingReply && (isPermanent || !request.Outcome.IsInDoubt) ? error : null
        );
        Advance();
    }

    /// <summary>Fails the pending writes, and accepts no new ones. The driver must abort the calls in flight.</summary>
    public void Close()
    {
        IsClosed = true;
        FailWhere(_ => CreateClosedError());
    }

    /// <summary>Returns what the driver must do because of the events since the last call.</summary>
    /// <param name="empty">Collects the next effects. Reusing two objects in turn avoids allocations.</param>
    public WriteEffects<TConnection> TakeEffects(WriteEffects<TConnection> empty)
    {
        var effects = _effects;
        _effects = empty;
        return effects;
    }

    private static OrdoUnavailableException CreateClosedError() =>
        new("The client was closed before the call completed.");

    /// <summary>Lets waiting writes move up. It runs at the end of every event that can make space for them.</summary>
    private void Advance()
    {
        if (_isSessionLost && !HasSessionAttemptsInFlight)
        {
            ForgetSession();
        }

        if (_sessionCall is null && _queuedSessionCalls.First?.Value is { } call)
        {
            // An administrative write does not wait behind a long backlog of requests for IDs.
            Unlink(call);
            _sessionCall = call;
            call.Node = _backlog.AddFirst(call);
        }

        while (_window.HasCapacity && _backlog.First?.Value is { } request)
        {
            Unlink(request);
            _window.Add(request);
        }

        UpdateSessionCreation();
    }

    /// <summary>Returns the deadline. A request that is held back does not time out while others complete.</summary>
    private TimeSpan UpdateDeadline(PendingRequest request)
    {
        if (request.IsHeldBack && _throttle.LastProgressAt + request.Timeout > request.Deadline)
        {
            request.Deadline = _throttle.LastProgressAt + request.Timeout;
        }

        return request.Deadline;
    }

    private OrdoException DescribeTimeout(PendingRequest request)
    {
        var within = $"within {request.Timeout.TotalSeconds:0.###} s";
        var sessionError = request.HasSession ? _sessionCreation?.LastError : null;
        var lastError = sessionError ?? request.LastError;
        if (!request.Outcome.MayHaveTakenEffect)
        {
            return new OrdoUnavailableException(
                $"No member completed the call {within}. Last error: {lastError ?? _lastConnectionError}"
            );
        }

        var detail = lastError is null ? "" : $" Last error: {lastError}";
        return new OrdoOutcomeUnknownException($"No result arrived {within}.{request.RetryAdvice}{detail}");
    }

    /// <summary>Fails each write for which the function returns a cause, except the unary calls in flight.</summary>
    /// <remarks>
    /// The driver reports the end of every unary call, at the latest at its deadline. Only that report shows whether
    /// the request has left this process, and thus whether its outcome is unknown.
    /// </remarks>
    private void FailWhere(Func<PendingRequest, OrdoException?> getCause)
    {
        FailSessionWritesWhere(getCause);
        foreach (var request in _dueCalls.Concat(_delayedCalls).ToList())
        {
            if (request != _sessionCreation && getCause(request) is { } cause)
            {
                Fail(request, cause);
            }
        }
    }

    private void FailSessionWritesWhere(Func<PendingRequest, OrdoException?> getCause)
    {
        foreach (var request in _window.ListRequests())
        {
            if (!_callsInFlight.ContainsKey(request) && getCause(request) is { } cause)
            {
                Fail(request, cause);
            }
        }

        // The session call may be at the front of the backlog. Apart from that, these lists are ordered by age. They
        // can be long, so the search ends at the first request that does not fail.
        foreach (var list in (LinkedList<PendingRequest>[])[_backlog, _queuedSessionCalls])
        {
            for (var node = list.First; node is not null; )
            {
                var request = node.Value;
                node = node.Next;
                if (getCause(request) is { } cause)
                {
                    Fail(request, cause);
                }
                else if (request != _sessionCall)
                {
                    break;
                }
            }
        }
    }

    /// <summary>
    /// Ends a write with an error. Its <see cref="WriteOutcome"/> decides which kind the caller gets.
    /// </summary>
    private void Fail(PendingRequest request, OrdoException cause)
    {
        End(request);
        if (request == _sessionCreation)
        {
            _sessionCreation = null;
            FailSessionWritesWhere(_ => cause);
        }
        else
        {
            _effects.EndedWrites.Add((request, request.Outcome.ToException(cause)));
        }
    }

    private void End(PendingRequest request)
    {
        Unlink(request);
        PendingCount--;
        request.IsPending = false;
        if (request == _sessionCall)
        {
            _sessionCall = null;
        }
    }

    /// <summary>Removes a request from the window or the list that holds it, if any.</summary>
    private void Unlink(PendingRequest request)
    {
        if (request.Node is { } node)
        {
            node.List!.Remove(node);
            request.Node = null;
        }
        else
        {
            _window.Remove(request);
        }
    }
}
