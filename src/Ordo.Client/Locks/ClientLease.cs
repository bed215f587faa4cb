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
        _settings = settings;
        _deadline = new LeaseDeadline(ttl, requestedAt);
        var never = Timeout.InfiniteTimeSpan;
        _timer = DetachedExecutionContext.Run(() =>
            settings.Clock.CreateTimer(_ => CheckDeadline(), null, never, never)
        );
        CheckDeadline();
    }

    public ulong Id { get; }

    public TimeSpan Ttl { get; }

    /// <summary>Whether the application holds a lock or an ephemeral node of this lease.</summary>
    public bool IsProtectingWork { get; private set; }

    public bool IsValid
    {
        get
        {
            lock (_lock)
            {
                return !_isLost && _settings.ElapsedSinceCreation < _deadline.ExpiresAt;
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
            _deadline.OnKeepAliveAcknowledged(sentAt, _settings.ElapsedSinceCreation);
        }
    }

    public void MarkLost()
    {
        lock (_lock)
        {
            _isLost = true;
            _timer.Dispose();

            // The token is canceled at once, but its callbacks run on the thread pool. Application code therefore
            // cannot block or crash the renewal of other leases.
            _ = _lostSource.CancelAsync();
        }
    }

    private void CheckDeadline()
    {
        lock (_lock)
        {
            var remaining = _deadline.ExpiresAt - _settings.ElapsedSinceCreation;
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
