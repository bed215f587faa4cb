namespace Ordo.Client.Requests;

/// <summary>Slows a burst down to what the cluster accepts, without changing the order of its requests.</summary>
/// <remarks>
/// If the cluster has no space for a response, it rejects that request and all later ones of the session. The client
/// then pauses, awaits its replies, and starts again at the oldest request. As in TCP's slow start, it first sends one
/// request, and raises that limit with each result.
/// </remarks>
internal sealed class SendThrottle(RetryPolicy retryPolicy)
{
    private int _limit = RequestWindow.Capacity;
    private int _pauseCountSinceProgress;
    private TimeSpan? _resumeAt;

    /// <summary>How many requests may be sent, counted from the oldest pending one.</summary>
    public int Limit => _resumeAt is null ? _limit : 0;

    /// <summary>When the cluster has last answered a request of the session.</summary>
    public TimeSpan LastProgressAt { get; private set; }

    public void Pause(TimeSpan now) => _resumeAt ??= now + retryPolicy.GetDelay(_pauseCountSinceProgress++);

    public bool IsPauseOver(TimeSpan now) => _resumeAt <= now;

    public void Resume() => (_resumeAt, _limit) = (null, 1);

    public void RecordProgress(int answeredCount, TimeSpan now)
    {
        LastProgressAt = now;
        _pauseCountSinceProgress = 0;
        _limit = Math.Min(_limit + answeredCount, RequestWindow.Capacity);
    }
}
