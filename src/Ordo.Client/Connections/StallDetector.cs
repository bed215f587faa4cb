using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Reports when the member of one connection is dead, frozen or cut off. It is thread-safe.</summary>
/// <remarks>
/// While calls wait, the detector probes the member by asking for the cluster status. Any received data shows that the
/// member is alive, so a probe may be delayed by a long download. Long before it reports a stall, the detector reports
/// a short silence, so that the client can ask the other members. The detector counts its checks instead of measuring
/// time. A pause of this process therefore counts as one check, and is not blamed on the member.
/// </remarks>
internal sealed class StallDetector : IDisposable
{
    public const int ChecksPerStallTimeout = 10;
    public const int ChecksPerProbe = 4;

    /// <summary>The silence has begun up to one interval before the last check that saw data.</summary>
    private const int MaxSilentChecks = ChecksPerStallTimeout - 1;

    /// <summary>One probe is not enough, because it may coincide with an election.</summary>
    private const int MaxProbesWithoutQuorum = 2;

    private readonly Func<long> _getReadCount;
    private readonly Func<Task<Cluster?>> _probe;
    private readonly Action _onSilence;
    private readonly Action<string> _onStall;
    private readonly TimeSpan _checkInterval;
    private readonly TimeSpan _minSilence;
    private readonly int _maxSilentChecksDuringUpload;
    private readonly ITimer _timer;
    private readonly Lock _lock = new();

    /// <summary>The members that have answered on this connection. Behind a proxy, there can be several.</summary>
    private readonly HashSet<uint> _responders = [];
    private bool _isRunning;
    private bool _isProbing;
    private int _waitCount;
    private int _watchCount;
    private int _uploadCount;
    private long _lastReadCount;
    private int _silentChecks;
    private int _checksSinceProbe;
    private int _probesWithoutQuorum;

    /// <param name="getReadCount">Returns <see cref="ITransportConnection.ReadCount"/>.</param>
    /// <param name="probe">Returns the member's status, or null if the call fails.</param>
    /// <param name="onSilence">
    /// Runs at each check while a response is overdue. See <see cref="SilentMemberRule"/>.
    /// </param>
    /// <param name="onStall">Receives the reason, and must close the connection.</param>
    public StallDetector(
        ClientSettings settings,
        Func<long> getReadCount,
        Func<Task<Cluster?>> probe,
        Action onSilence,
        Action<string> onStall
    )
    {
        _getReadCount = getReadCount;
        _probe = probe;
        _onSilence = onSilence;
        _onStall = onStall;
        _minSilence = settings.MinSilence;
        _checkInterval = settings.StallTimeout / ChecksPerStallTimeout;
        _maxSilentChecksDuringUpload = Math.Max(MaxSilentChecks, (int)(settings.CallTimeout / _checkInterval));
        _timer = DetachedExecutionContext.CreateTimer(settings.Clock, Check);
    }

    public bool HasWatches => Volatile.Read(ref _watchCount) > 0;

    /// <summary>
    /// Checks the member until the matching call of <see cref="EndWait"/>. If the member has sent nothing by then, the
    /// checks continue, because calls with short timeouts would otherwise never reveal a dead member.
    /// </summary>
    /// <param name="isWatch">See <see cref="WaitKind.Watch"/>.</param>
    public void BeginWait(bool isWatch)
    {
        lock (_lock)
        {
            _waitCount++;
            _watchCount += isWatch ? 1 : 0;
            if (!_isRunning)
            {
                _isRunning = true;
                _lastReadCount = _getReadCount();
                _checksSinceProbe = 0;
                _probesWithoutQuorum = 0;
                _timer.Change(_checkInterval, Timeout.InfiniteTimeSpan);
            }
        }
    }

    public void EndWait(bool isWatch)
    {
        lock (_lock)
        {
            _waitCount--;
            _watchCount -= isWatch ? 1 : 0;
        }
    }

    /// <summary>Tolerates silence for as long as a call may take, until <see cref="EndUpload"/> is called.</summary>
    /// <remarks>
    /// On a slow link, a probe waits behind a large request, and a healthy member has nothing to send in the meantime.
    /// Completed writes would not show progress, because the buffers on the way can hold the whole request.
    /// </remarks>
    public void BeginUpload() => Interlocked.Increment(ref _uploadCount);

    public void EndUpload() => Interlocked.Decrement(ref _uploadCount);

    public void AddResponder(uint memberId)
    {
        lock (_lock)
        {
            _responders.Add(memberId);
        }
    }

    /// <summary>Asks for the cluster status, and reports a stall if it shows that watches would wait in vain.</summary>
    public async Task ProbeAsync()
    {
        var status = await _probe().ConfigureAwait(false);
        string? reason;
        lock (_lock)
        {
            _isProbing = false;

            // Both conditions are needed. The etcd backend has no leader, and a full disk also makes Raft unhealthy.
            _probesWithoutQuorum = status is { Leader: 0, Backend.Healthy: false } ? _probesWithoutQuorum + 1 : 0;
            if (status is null)
            {
                return;
            }

            // Only a watch is a reason to leave. For a write, the member's error is better than an unknown outcome.
            _responders.Add(status.Responder);
            reason = HasWatches ? FindReasonToLeave(status) : null;
        }

        if (reason is not null)
        {
            _onStall(reason);
        }
    }

    public void Dispose() => _timer.Dispose();

    private void Check()
    {
        bool isStalled;
        bool isOverdue;
        bool shouldProbe;
        lock (_lock)
        {
            var maxSilentChecks = Volatile.Read(ref _uploadCount) > 0 ? _maxSilentChecksDuringUpload : MaxSilentChecks;
            var readCount = _getReadCount();
            _silentChecks = readCount == _lastReadCount ? _silentChecks + 1 : 0;
            _lastReadCount = readCount;
            if (_waitCount == 0 && _silentChecks == 0)
            {
                _isRunning = false;
                return;
            }

            isStalled = _silentChecks >= maxSilentChecks;

            // A watch may be silent, but a probe counts as an ordinary call.
            isOverdue = _waitCount > _watchCount && _silentChecks * _checkInterval >= _minSilence;
            _checksSinceProbe++;
            shouldProbe = !_isProbing && _checksSinceProbe >= ChecksPerProbe;
            if (shouldProbe)
            {
                _isProbing = true;
                _checksSinceProbe = 0;
            }
        }

        if (isStalled)
        {
            _onStall("The connection timed out, because the member has stopped responding.");
            return;
        }

        if (isOverdue)
        {
            _onSilence();
        }

        if (shouldProbe)
        {
            _ = ProbeAsync();
        }

        _timer.Change(_checkInterval, Timeout.InfiniteTimeSpan);
    }

    private string? FindReasonToLeave(Cluster status)
    {
        if (_probesWithoutQuorum >= MaxProbesWithoutQuorum)
        {
            return status.Backend.Detail;
        }

        // A proxy sends the probes to another member if a machine dies, but may leave the watches waiting there.
        var hasLostMember = _responders.Any(id =>
            id != status.Responder && SilentMemberRule.HasClusterLeft(id, status)
        );
        return hasLostMember ? "The cluster has lost a member that has served this connection through a proxy." : null;
    }
}
