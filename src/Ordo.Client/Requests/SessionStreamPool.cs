using Ordo.Client.Connections;

namespace Ordo.Client.Requests;

/// <summary>The lanes of a client: one for up to 1 024 callers at a time, and another one when that is full.</summary>
internal sealed class SessionStreamPool
{
    private const int MaxStreams = 64; // 65 536 requests under way: what a member lets wait at most.

    /// <summary>How exactly time-outs and pauses are kept.</summary>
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

    public int RunningStreamCount => _streams.Count(stream => !stream.ReceiveLoopTask.IsCompleted);

    public int PendingRequestCount => _streams.Sum(stream => stream.PendingRequestCount);

    /// <summary>Puts a request into a lane with room, or ends it when there is none.</summary>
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

    /// <summary>Ends all requests; no lane takes another one.</summary>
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

    public async Task<IReadOnlyList<ulong>> CloseAndGetSessionIdsAsync()
    {
        var streams = Close();
        await Task.WhenAll(streams.Select(stream => stream.ReceiveLoopTask)).ConfigureAwait(false);
        return [.. streams.Select(stream => stream.SessionId)];
    }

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
                    $"{MaxStreams * RequestWindow.Capacity} requests of this client are under way. Wait for some of them first."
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

        // A request that comes between the look and this line starts the timer again, since it finds the mark gone.
        _tickTimer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Interlocked.Exchange(ref _timerRunningFlag, 0);
        if (_streams.Any(stream => !stream.IsIdle) && Interlocked.Exchange(ref _timerRunningFlag, 1) == 0)
        {
            _tickTimer.Change(TickInterval, TickInterval);
        }
    }
}
