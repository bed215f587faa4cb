namespace Ordo.Client.Requests;

/// <summary>
/// Decides when each <see cref="Batch"/> of a client is sent, when it is sent again, and how it ends. It is a pure
/// state machine, which performs no I/O, reads no clock and takes no locks.
/// </summary>
/// <remarks>
/// <para>
/// A driver passes every event to the machine, sends the frames and calls that the machine has ready, and carries out
/// its <see cref="WriteEffects{TConnection}"/>. <see cref="WriteInvoker"/> does that with gRPC, and the simulator does
/// it with simulated members. Each <c>now</c> is a reading of the driver's monotonic clock.
/// </para>
/// <para>
/// The frequent writes share one gRPC stream, and all others are unary calls. The rules are the same for both. Batches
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

    // A pending batch is in the window, in one of the four lists, or a sessionless call in flight.
    private readonly RequestWindow _window = new();

    /// <summary>The streamed batches that have not been sent and have no number yet, oldest first.</summary>
    private readonly LinkedList<Batch> _backlog = [];

    /// <summary>The unary calls in the session that wait to enter the window, oldest first.</summary>
    private readonly LinkedList<Batch> _queuedSessionCalls = [];

    private readonly SessionCalls _sessionCalls = new();

    /// <summary>The sessionless calls that can be sent now.</summary>
    private readonly LinkedList<Batch> _dueCalls = [];

    /// <summary>The sessionless calls that wait for their <see cref="Batch.RetryAt"/>.</summary>
    private readonly LinkedList<Batch> _delayedCalls = [];

    private WriteEffects<TConnection> _effects = new();
    private TimeSpan _now;
    private string _lastConnectionError = "";

    public bool IsClosed { get; private set; }

    /// <summary>How many batches have not ended yet.</summary>
    public int PendingCount { get; private set; }

    /// <summary>Whether the driver must keep calling <see cref="Tick"/>.</summary>
    public bool IsBusy => !IsClosed && (PendingCount > 0 || _unansweredItemCount > 0);

    /// <summary>Adds a batch. The machine must not be closed.</summary>
    public void Submit(Batch batch, TimeSpan now)
    {
        ObjectDisposedException.ThrowIf(IsClosed, typeof(OrdoClient));
        _now = now;
        Begin(batch);
        var list = batch.Kind switch
        {
            WriteKind.Streamed => _backlog,
            WriteKind.SessionCall => _queuedSessionCalls,
            _ => _dueCalls,
        };
        batch.Node = list.AddLast(batch);
        Advance();
    }

    /// <summary>Ends a batch if its last caller has canceled before any attempt could take effect.</summary>
    public void OnCallerCanceled(Batch batch, TimeSpan now)
    {
        _now = now;
        EndIfEmpty(batch);
        Advance();
    }

    /// <summary>Fails the expired callers, releases the retries that are due, and checks for silent members.</summary>
    /// <param name="lastConnectionError">Explains the timeout of a write that no member has answered.</param>
    public void Tick(TimeSpan now, string lastConnectionError)
    {
        _now = now;
        _lastConnectionError = lastConnectionError;
        FailExpiredCallers();
        if (_throttle.IsPauseOver(now) && !HasSessionAttemptsInFlight)
        {
            _throttle.Resume();
            RewindToOldestBatch();
        }

        ReleaseDueRetries(now);
        CheckForSilence();
        AcknowledgeIfIdle();
        Advance();
    }

    /// <summary>Handles an error that keeps the client from connecting to any member.</summary>
    /// <param name="isPermanent">
    /// False for a TLS or authentication error, which may pass. It fails only the batches that certainly had no effect,
    /// and the others keep waiting for their results.
    /// </param>
    public void OnNoUsableMember(OrdoException error, bool isPermanent)
    {
        // An open stream can still bring replies, for example while an embedded member is stopping.
        FailAll(
            ListBatches().Where(batch => !batch.Outcome.IsAwaitingReply && (isPermanent || !batch.Outcome.IsInDoubt)),
            error
        );
        Advance();
    }

    /// <summary>Fails all batches, and accepts no new ones. The driver must abort the calls in flight.</summary>
    public void Close()
    {
        IsClosed = true;
        FailAll(ListBatches(), CreateClosedError());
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

    /// <summary>Lets waiting batches move up. It runs at the end of every event that can make space for them.</summary>
    private void Advance()
    {
        if (_isSessionLost && !HasSessionAttemptsInFlight)
        {
            ForgetSession();
        }

        UnpinWindow();

        // An administrative write does not wait behind a long backlog of requests for IDs. A call that must wait
        // also holds up the later ones, because they may have to follow it.
        while (
            _window.HasCapacity
            && _queuedSessionCalls.First?.Value is { } call
            && _sessionCalls.TryAdd(call, _throttle.Limit)
        )
        {
            Unlink(call);
            _window.Add(call);
        }

        UpdateSessionCreation();
    }

    /// <summary>Keeps a batch that fails again and again from holding up those that succeed.</summary>
    /// <remarks>The window cannot slide past its oldest batch, however many later ones have completed.</remarks>
    private void UnpinWindow()
    {
        while (_window.Oldest is { WasRejectedInDoubt: true } rejected && IsWindowStuck())
        {
            Fail(rejected, new OrdoOutcomeUnknownException($"Its retry was rejected. {rejected.LastError}"));
        }

        // A batch that has had no effect can simply take a new number.
        while (
            _window is { HasFreeNumber: false, Count: <= RequestWindow.Capacity / 2 }
            && _window.Oldest is { RetryAt: not null, Outcome.MayHaveTakenEffect: false } overtaken
        )
        {
            _window.Remove(overtaken);
            _window.Add(overtaken);
        }
    }

    /// <summary>Whether no new batch can be sent until the oldest one, or another rejected one, has ended.</summary>
    private bool IsWindowStuck()
    {
        if (!_window.HasFreeNumber)
        {
            return true;
        }

        var isFull = !_window.HasCapacity || _window.NextRequestNumber >= EndOfThrottle;
        return isFull
            && !_window
                .ListBatches()
                .Any(static batch => batch is { Outcome.IsAwaitingReply: true, WasRejectedInDoubt: false });
    }

    /// <summary>Returns the next deadline. A batch that is held back does not time out while others complete.</summary>
    private TimeSpan UpdateDeadline(Batch batch)
    {
        if (batch.IsHeldBack)
        {
            batch.RestartTimeoutAt(_throttle.LastProgressAt);
        }

        return batch.Deadline;
    }

    private void FailExpiredCallers()
    {
        // The queues can be long. They are ordered by age, so the search ends at the first batch that is too young.
        bool IsOldEnough(Batch batch) =>
            batch.OriginalDeadline <= _now && _throttle.LastProgressAt + batch.Timeout <= _now;
        var candidates = ListWindow()
            .Concat(_backlog.TakeWhile(IsOldEnough))
            .Concat(_queuedSessionCalls.TakeWhile(IsOldEnough))
            .Concat(ListSessionlessCalls());
        foreach (var batch in candidates.Where(batch => UpdateDeadline(batch) <= _now).ToList())
        {
            FailExpiredCallers(batch, _now);
        }
    }

    private void FailExpiredCallers(Batch batch, TimeSpan time)
    {
        batch.FailExpired(time, DescribeTimeout(batch), _effects.EndedCallers);
        EndIfEmpty(batch);
    }

    private OrdoException DescribeTimeout(Batch batch)
    {
        var within = $"within {batch.Timeout.TotalSeconds:0.###} s";
        var sessionError = batch.HasSession ? _sessionCreation?.LastError : null;
        var lastError = sessionError ?? batch.LastError;
        if (!batch.Outcome.MayHaveTakenEffect)
        {
            return new OrdoUnavailableException(
                $"No member completed the call {within}. Last error: {lastError ?? _lastConnectionError}"
            );
        }

        var detail = lastError is null ? "" : $" Last error: {lastError}";
        return new OrdoOutcomeUnknownException($"No result arrived {within}.{batch.RetryAdvice}{detail}");
    }

    /// <summary>Lists the batches that have callers, except the unary calls in flight.</summary>
    /// <remarks>
    /// The driver reports the end of every unary call, at the latest at its deadline. Only that report shows whether
    /// the request has left this process, and thus whether its outcome is unknown.
    /// </remarks>
    private IEnumerable<Batch> ListBatches() => ListSessionBatches().Concat(ListSessionlessCalls());

    private IEnumerable<Batch> ListSessionBatches() => ListWindow().Concat(_backlog).Concat(_queuedSessionCalls);

    private IEnumerable<Batch> ListWindow() =>
        _window.ListBatches().Where(static batch => batch.Kind == WriteKind.Streamed || !batch.Outcome.IsAwaitingReply);

    private IEnumerable<Batch> ListSessionlessCalls() =>
        _dueCalls.Concat(_delayedCalls).Where(call => call != _sessionCreation);

    private void FailAll(IEnumerable<Batch> batches, OrdoException cause)
    {
        foreach (var batch in batches.ToList())
        {
            Fail(batch, cause);
        }
    }

    private void Fail(Batch batch, OrdoException cause)
    {
        End(batch);
        batch.Fail(cause, _effects.EndedCallers);
        if (batch == _sessionCreation)
        {
            _sessionCreation = null;
            FailAll(ListSessionBatches(), cause);
        }
    }

    private void Begin(Batch batch)
    {
        PendingCount++;
        batch.IsPending = true;
        batch.IsHeldBack = batch.HasSession;
    }

    private void EndIfEmpty(Batch batch)
    {
        if (batch is { IsPending: true, WaitingCount: 0 } && batch != _sessionCreation)
        {
            End(batch);
        }
    }

    private void End(Batch batch)
    {
        Unlink(batch);
        batch.Close();
        PendingCount--;
        batch.IsPending = false;
        if (batch.Kind == WriteKind.SessionCall)
        {
            _sessionCalls.Remove(batch);
        }
    }

    /// <summary>Removes a batch from the window or the list that holds it, if any.</summary>
    private void Unlink(Batch batch)
    {
        if (batch.Node is { } node)
        {
            node.List!.Remove(node);
            batch.Node = null;
        }
        else
        {
            _window.Remove(batch);
        }
    }
}
