using Ordo.Client.Connections;

namespace Ordo.Client.Requests;

/// <summary>
/// The streams of a client. Each serves up to 1,024 concurrent requests, and another is added when all are full.
/// </summary>
internal sealed class SessionStreamPool
{
    // 64 streams of 1,024 requests reach a member's limit of 65,536 pending requests.
    private const int MaxStreams = 64;

    /// <summary>How often the timer checks for expired requests and for retries that are due.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(20);

    private readonly MemberConnectionManager _connectionManager;
    private readonly ClientSettings _settings;
    private readonly CancellationToken _clientClosingToken;
    private readonly Lock _addStreamLock = new();
    private readonly ITimer _tickTimer;
    private volatile SessionStream[] _streams = [];
    private int _timerRunningFlag;

    public SessionStreamPool(
        MemberConnectionManager connections,
        ClientSettings settings,
        CancellationToken closingToken
    )
    {
        _connectionManager = connections;
        _settings = settings;
        _clientClosingToken = closingToken;
        _tickTimer = DetachedExecutionContext.Run(() =>
            settings.Clock.CreateTimer(
                static pool => ((SessionStreamPool)pool!).OnTimerTick(),
                this,
                Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan
            )
        );
    }

    /// <summary>The session of each stream, or 0 for a stream that has none.</summary>
    public IEnumerable<ulong> SessionIds => _streams.Select(stream => stream.SessionId);

    public int RunningStreamCount => _streams.Count(stream => !stream.ReceiveLoopTask.IsCompleted);

    public int PendingRequestCount => _streams.Sum(stream => stream.PendingRequestCount);

    public bool HasRequestsInFlight => _streams.Any(stream => stream.HasRequestsInFlight());

    /// <summary>
    /// Adds a request to a stream that has free capacity, and creates a stream if necessary. The request fails if the
    /// client is closed or has reached its limit of pending requests.
    /// </summary>
    public void SubmitRequest(PendingRequest request)
    {
        if (AssignToStream(request, out var failure) is not { } stream)
        {
            request.SetException(failure!);
            return;
        }

        request.RegisterCancellation(stream);
        if (_timerRunningFlag == 0 && Interlocked.Exchange(ref _timerRunningFlag, 1) == 0)
        {
            _tickTimer.Change(TickInterval, TickInterval);
        }
    }

    /// <summary>Closes and returns all streams. Their pending requests fail, and they accept no new requests.</summary>
    public IReadOnlyList<SessionStream> Close()
    {
        _tickTimer.Dispose();
        lock (_addStreamLock)
        {
            foreach (var stream in _streams)
            {
                stream.Close();
            }

            return _streams;
        }
    }

    /// <summary>
    /// Fails all pending requests, and waits for the receive loops to end. After that, no stream can open a new
    /// session.
    /// </summary>
    public Task CloseAsync() => Task.WhenAll(Close().Select(stream => stream.ReceiveLoopTask));

    /// <summary>Waits until each stream has handled its last reply. The member must have ended the streams.</summary>
    public Task WaitUntilDrainedAsync() => Task.WhenAll(_streams.Select(stream => stream.ReceiveLoopTask));

    private SessionStream? AssignToStream(PendingRequest request, out Exception? failure)
    {
        failure = null;
        var streams = _streams;
        foreach (var stream in streams)
        {
            if (stream.TryAddRequest(request))
            {
                return stream;
            }
        }

        lock (_addStreamLock)
        {
            if (_clientClosingToken.IsCancellationRequested)
            {
                failure = new ObjectDisposedException(typeof(OrdoClient).FullName);
                return null;
            }

            if (_streams.Length > streams.Length && _streams[^1].TryAddRequest(request))
            {
                return _streams[^1];
            }

            if (_streams.Length == MaxStreams)
            {
                failure = new OrdoUnavailableException(
                    $"The client has reached its limit of {MaxStreams * RequestWindow.Capacity} pending requests. "
                        + "Retry after some have completed."
                );
                return null;
            }

            var stream = new SessionStream(_connectionManager, _settings, _clientClosingToken);
            stream.TryAddRequest(request);
            _streams = [.. _streams, stream];
            return stream;
        }
    }

    private void OnTimerTick()
    {
        var now = _settings.Clock.GetTimestamp();
        var idle = true;
        foreach (var stream in _streams)
        {
            stream.ProcessTimeoutsAndRetries(now);
            idle &= stream.IsIdle;
        }

        if (!idle)
        {
            return;
        }

        // Stop the timer, clear its running flag, and then check again for pending requests. A request that arrived
        // while the flag was still set did not start the timer, and would otherwise never time out.
        _tickTimer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Interlocked.Exchange(ref _timerRunningFlag, 0);
        if (_streams.Any(stream => !stream.IsIdle) && Interlocked.Exchange(ref _timerRunningFlag, 1) == 0)
        {
            _tickTimer.Change(TickInterval, TickInterval);
        }
    }
}
