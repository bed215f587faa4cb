using Google.Protobuf;
using Ordo.Client.Connections;

namespace Ordo.Client.Requests;

/// <summary>
/// Carries out all writes of a client. A <see cref="Batcher"/> collects the callers, and a
/// <see cref="WriteMachine{TConnection}"/> takes their batches through gRPC.
/// </summary>
/// <remarks>
/// The machine makes every decision, and this class only sends, receives and keeps time. Three loops run while the
/// machine has work for them. One sends the unary calls, one opens streams and receives their replies, and one sends
/// frames. One lock protects both. Callers are resumed and connections are closed outside that lock.
/// </remarks>
internal sealed partial class WriteInvoker
{
    private const int MaxWaitingCallers = 1_000_000;

    /// <summary>Resuming more callers takes longer than a round trip, so the stream does not wait for them.</summary>
    private const int MaxCallersBeforeSending = 1024;

    private readonly Lock _lock = new();
    private readonly Batcher _batcher;
    private readonly WriteMachine<MemberConnection> _machine;
    private readonly MemberConnectionManager _connections;
    private readonly ClientSettings _settings;
    private readonly CancellationToken _closing;
    private readonly ITimer _timer;
    private readonly ConnectedLoop _callLoop;
    private readonly ConnectedLoop _streamLoop;
    private WriteEffects<MemberConnection>? _spareEffects;
    private int _waitingCallerCount;
    private bool _isTicking;

    public WriteInvoker(MemberConnectionManager connections, ClientSettings settings, CancellationToken closingToken)
    {
        _connections = connections;
        _settings = settings;
        _closing = closingToken;
        _timer = DetachedExecutionContext.CreateTimer(settings.Clock, OnTimer);
        _callLoop = new(static machine => machine.HasCallToSend, StartCall);
        _streamLoop = new(static machine => machine.NeedsStream, UseStreamAsync);
        _batcher = new(settings.UseSessions);
        _machine = new(
            new WriteSettings(settings.StallTimeout, settings.RetryPolicy, UniqueNumber.Create)
            {
                MinSilence = settings.MinSilence,
                CanFailOver = connections.SupportsFailover,
                CanTokenChange = settings.Token is { CanChange: true },
            }
        );
    }

    /// <summary>The ID of the session, or 0 if none is open.</summary>
    public ulong SessionId => Locked(static machine => machine.SessionId);

    private TimeSpan Now => _settings.ElapsedSinceCreation;

    /// <summary>Makes a write as a unary call. Its <see cref="WriteKind"/> decides when it is sent again.</summary>
    /// <param name="timeout">The default is the client's call timeout.</param>
    /// <exception cref="OrdoRejectedException">The write was rejected and changed nothing.</exception>
    /// <exception cref="OrdoUnavailableException">The write had no effect, and a retry may succeed.</exception>
    /// <exception cref="OrdoOutcomeUnknownException">The write may have taken effect.</exception>
    public Task<TReply> InvokeAsync<TRequest, TReply>(
        UnaryRpc<TRequest, TReply> method,
        TRequest payload,
        CancellationToken cancellationToken,
        TimeSpan? timeout = null
    )
        where TRequest : IMessage
        where TReply : IMessage
    {
        var caller = new WaitingCaller<TReply>(
            payload,
            static share => share.ToWholeReply<TReply>(),
            timeout ?? _settings.CallTimeout,
            cancellationToken
        )
        {
            UnaryCall = Bind(method, payload),
        };
        Submit(caller);
        return caller.Task.AsTask();
    }

    /// <summary>Starts a write. Any failure is reported through the caller's task.</summary>
    public void Submit<TResult>(WaitingCaller<TResult> caller)
    {
        caller.RegisterCancellation(this);
        Exception? error = _connections.SwitchedOffError;
        var now = Now;
        var mustStartSending = false;
        var isOnlyCaller = false;
        lock (_lock)
        {
            error = FindReasonToRefuse(caller) ?? error;
            if (error is null)
            {
                _waitingCallerCount++;
                if (_batcher.Add(caller, now) is { } batch)
                {
                    _machine.Submit(batch, now);
                    mustStartSending = StartLoops();
                    isOnlyCaller = _waitingCallerCount == 1 && !_hadSeveralCallers;
                }
            }
        }

        if (mustStartSending)
        {
            StartSendLoop(runInline: isOnlyCaller);
        }

        if (error is not null)
        {
            caller.Fail(error);
        }
    }

    /// <summary>Handles a caller that has stopped waiting. Returns its exception, or null if it has a result.</summary>
    public Exception? Cancel(WaitingCaller caller)
    {
        Exception? error = null;
        Step(machine =>
        {
            if (caller.Batch is { } batch)
            {
                error = batch.Cancel(caller);
                _waitingCallerCount -= caller.Batch is null ? 1 : 0;
                machine.OnCallerCanceled(batch, Now);
            }
        });
        return error;
    }

    /// <summary>Fails the pending writes, and accepts no new ones.</summary>
    /// <remarks>
    /// Cancel the closing token afterward, which aborts the calls in flight. In the opposite order, the machine would
    /// blame the member for those calls, and close the connection that is still needed to delete the session.
    /// </remarks>
    public void Close() =>
        Step(machine =>
        {
            machine.Close();
            _timer.Dispose();
        });

    /// <summary>Runs a function under the lock.</summary>
    public T Locked<T>(Func<WriteMachine<MemberConnection>, T> query)
    {
        lock (_lock)
        {
            return query(_machine);
        }
    }

    private Exception? FindReasonToRefuse(WaitingCaller caller)
    {
        if (_machine.IsClosed)
        {
            return new ObjectDisposedException(typeof(OrdoClient).FullName);
        }

        if (caller.CancellationToken.IsCancellationRequested)
        {
            return new OperationCanceledException(
                "The call was canceled before its request was sent. Nothing was changed in the cluster.",
                caller.CancellationToken
            );
        }

        return _waitingCallerCount < MaxWaitingCallers
            ? null
            : new OrdoUnavailableException(
                $"The client has reached its limit of {MaxWaitingCallers} waiting requests. "
                    + "Retry after some have completed."
            );
    }

    private void Step(Action<WriteMachine<MemberConnection>> input)
    {
        WriteEffects<MemberConnection> effects;
        lock (_lock)
        {
            input(_machine);
            effects = TakeEffects();
        }

        CarryOut(effects);
    }

    private WriteEffects<MemberConnection> TakeEffects()
    {
        var effects = _machine.TakeEffects(Interlocked.Exchange(ref _spareEffects, null) ?? new());
        _waitingCallerCount -= effects.EndedCallers.Count;
        return effects;
    }

    private void CarryOut(WriteEffects<MemberConnection> effects)
    {
        var sendsAfterResuming = false;
        try
        {
            // Close the failed connections first, so that a loop which starts below chooses another member.
            UpdateConnections(effects);
            bool mustStartSending;
            lock (_lock)
            {
                mustStartSending = StartLoops();

                // Many of these callers will call again at once. If the loop runs after them, they share their batches.
                sendsAfterResuming =
                    effects.EndedCallers.Count is > 1 and <= MaxCallersBeforeSending && !_isSendLoopRunning;
                _isSendLoopRunning |= sendsAfterResuming;
            }

            if (mustStartSending)
            {
                StartSendLoop(runInline: false);
            }
        }
        finally
        {
            // The machine has forgotten these callers. They must resume even if the application's logger has thrown.
            if (effects.EndedCallers.Count > 0)
            {
                new Resumption(effects.EndedCallers, sendsAfterResuming ? this : null).Start();
            }
        }

        effects.Clear();
        _spareEffects = effects;
    }

    private void UpdateConnections(WriteEffects<MemberConnection> effects)
    {
        foreach (var (connection, reason) in effects.FailedConnections)
        {
            _connections.Disconnect(connection, reason);
        }

        foreach (var connection in effects.SilentConnections)
        {
            _connections.AskAboutSilentMember(connection);
        }

        if (effects.WorkingConnection is { } working)
        {
            _connections.ReportWriteSuccess(working);
        }

        if (effects.Acknowledgment is { } acknowledgment)
        {
            _ = _connections.TryCallAsync(
                static (member, request, options) => member.Sessions.AcknowledgeResponsesAsync(request, options),
                acknowledgment,
                _settings.CallTimeout,
                _closing
            );
        }
    }

    /// <summary>Starts the timer and the loops for which the machine has work. The caller must hold the lock.</summary>
    /// <returns>True if the caller must start the send loop after it has released the lock.</returns>
    private bool StartLoops()
    {
        if (!_isTicking && _machine.IsBusy)
        {
            _isTicking = true;
            _timer.Change(WriteMachine<MemberConnection>.TickInterval, WriteMachine<MemberConnection>.TickInterval);
        }

        StartIfNeeded(_callLoop);
        StartIfNeeded(_streamLoop);
        var mustStartSending = !_isSendLoopRunning && _machine.HasFrameToSend;
        _isSendLoopRunning |= mustStartSending;
        return mustStartSending;
    }

    private void OnTimer() =>
        Step(machine =>
        {
            var now = Now;
            machine.Tick(now, _connections.LastFailureMessage);
            if (!machine.IsBusy && !machine.IsClosed)
            {
                _isTicking = false;
                _timer.Change(machine.AcknowledgeAt - now ?? Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            }
        });

    private void StartIfNeeded(ConnectedLoop loop)
    {
        if (!loop.IsRunning && loop.HasWork(_machine))
        {
            loop.IsRunning = true;
            loop.Task = StartAsync(loop);
        }
    }

    private Task StartAsync(ConnectedLoop loop) => DetachedExecutionContext.RunAsync(() => RunAsync(loop));

    private async Task RunAsync(ConnectedLoop loop)
    {
        try
        {
            while (Locked(machine => loop.IsRunning = loop.HasWork(machine)) && !_closing.IsCancellationRequested)
            {
                if (await _connections.TryGetOrCreateConnectionAsync().ConfigureAwait(false) is { } connection)
                {
                    await loop.UseConnection(connection).ConfigureAwait(false);
                }
                else if (_connections.PermanentError is { } permanentError)
                {
                    Step(machine => machine.OnNoUsableMember(permanentError, isPermanent: true));
                }
                else if (_connections.CertificateTrustError is { } trustError)
                {
                    Step(machine => machine.OnNoUsableMember(trustError, isPermanent: false));
                }
            }
        }
        catch
        {
            // The next tick starts the loop again.
            Locked(_ => loop.IsRunning = false);
            throw;
        }
    }

    /// <summary>A loop that connects to a member and uses that connection, for as long as it has work.</summary>
    private sealed record ConnectedLoop(
        Func<WriteMachine<MemberConnection>, bool> HasWork,
        Func<MemberConnection, Task> UseConnection
    )
    {
        public bool IsRunning { get; set; }

        public Task Task { get; set; } = Task.CompletedTask;
    }
}
