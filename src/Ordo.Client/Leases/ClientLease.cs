namespace Ordo.Client;

/// <summary>A lease as its owner sees it, with a timer that reports its loss. It is thread-safe.</summary>
#pragma warning disable CA1001 // The token source has no timer, and callers may keep its token for any length of time.
internal sealed class ClientLease
#pragma warning restore CA1001
{
    private readonly Lock _lock = new();
    private readonly ClientSettings _settings;
    private readonly LeaseDeadline _deadline;
    private readonly ITimer _timer;
    private CancellationTokenSource _lostSource = new();
    private bool _isLost;

    public ClientLease(ulong id, TimeSpan ttl, TimeSpan requestedAt, ClientSettings settings)
    {
        Id = id;
        Ttl = ttl;
        RequestedAt = requestedAt;
        _settings = settings;
        _deadline = new LeaseDeadline(ttl, requestedAt);
        _timer = DetachedExecutionContext.CreateTimer(settings.RealClock, CheckDeadline);
        CheckDeadline();
    }

    public ulong Id { get; }

    public TimeSpan Ttl { get; }

    public TimeSpan RequestedAt { get; }

    /// <summary>Whether the application holds a lock or an ephemeral node of this lease.</summary>
    public bool IsProtectingWork { get; private set; }

    /// <summary>The lock that the application holds with this lease, or null.</summary>
    public string? LockName { get; set; }

    public TimeSpan ExpiresAt
    {
        get
        {
            lock (_lock)
            {
                return _deadline.ExpiresAt;
            }
        }
    }

    public bool IsValid
    {
        get
        {
            lock (_lock)
            {
                return !_isLost && _settings.RealTime < _deadline.ExpiresAt;
            }
        }
    }

    /// <summary>Canceled if the lease is lost before the next call of <see cref="EndWork"/>.</summary>
    public CancellationToken Lost => _lostSource.Token;

    /// <summary>Records that the application gets a lock. Returns false if the lease is no longer valid.</summary>
    public bool TryBeginWork()
    {
        lock (_lock)
        {
            IsProtectingWork = IsValid;
            return IsProtectingWork;
        }
    }

    /// <summary>Records that the application has released its lock. It is not notified of a later loss.</summary>
    public void EndWork()
    {
        lock (_lock)
        {
            IsProtectingWork = false;
            LockName = null;
            if (IsValid)
            {
                _lostSource = new CancellationTokenSource();
            }
        }
    }

    public void OnKeepAliveAcknowledged(TimeSpan sentAt)
    {
        lock (_lock)
        {
            _deadline.OnKeepAliveAcknowledged(sentAt, _settings.RealTime);
        }
    }

    public void MarkLost()
    {
        lock (_lock)
        {
            _isLost = true;
            _timer.Dispose();
            if (IsProtectingWork && !_lostSource.IsCancellationRequested)
            {
                NotifyApplication();
            }
            else
            {
                _ = _lostSource.CancelAsync();
            }
        }
    }

    private void NotifyApplication()
    {
        try
        {
            // The callbacks are application code. On a thread of their own, they need no thread pool, and cannot block
            // or crash the work for other leases. The wait covers only the change of the token's state.
            _ = DedicatedThread.RunAsync("Ordo lease lost", _lostSource.Cancel);
            _lostSource.Token.WaitHandle.WaitOne();
        }
        catch (TaskSchedulerException)
        {
            // The process cannot start another thread.
            _ = _lostSource.CancelAsync();
        }
    }

    private void CheckDeadline()
    {
        lock (_lock)
        {
            var remaining = _deadline.ExpiresAt - _settings.RealTime;
            if (_isLost || remaining <= TimeSpan.Zero)
            {
                MarkLost();
                return;
            }

            _timer.Change(
                TimeSpan.FromMilliseconds(Math.Ceiling(remaining.TotalMilliseconds)),
                Timeout.InfiniteTimeSpan
            );
        }
    }
}
