using Ordo.Protocol.V1;

namespace Ordo.Client.Connections;

/// <summary>Acknowledges the last responses of a session that has become idle, which frees their quota.</summary>
/// <remarks>
/// Each request acknowledges the responses before it, so a busy session needs no separate call. One attempt is enough,
/// because the cluster evicts an idle session when it needs the space. A late acknowledgment has no effect.
/// </remarks>
internal sealed class IdleAcknowledger
{
    /// <summary>How long a session must be idle.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(1500);

    private readonly MemberConnectionManager _connections;
    private readonly ClientSettings _settings;
    private readonly CancellationToken _closingToken;
    private readonly ITimer _timer;
    private AcknowledgeResponsesRequest? _request;

    public IdleAcknowledger(
        MemberConnectionManager connections,
        ClientSettings settings,
        CancellationToken closingToken
    )
    {
        _connections = connections;
        _settings = settings;
        _closingToken = closingToken;
        _timer = DetachedExecutionContext.CreateTimer(settings.Clock, Send);
        closingToken.UnsafeRegister(static timer => ((ITimer)timer!).Dispose(), _timer);
    }

    /// <summary>Replaces the scheduled acknowledgment, and restarts the delay.</summary>
    /// <param name="sessionId">The session, or 0 if none is open.</param>
    /// <param name="nextRequestNumber">The client must never again send a request with a lower number.</param>
    public void Schedule(ulong sessionId, ulong nextRequestNumber)
    {
        if (sessionId != 0)
        {
            Volatile.Write(ref _request, new() { Id = sessionId, LowestPending = nextRequestNumber });
            _timer.Change(Delay, Timeout.InfiniteTimeSpan);
        }
    }

    private void Send()
    {
        if (Interlocked.Exchange(ref _request, null) is { } request)
        {
            _ = _connections.TryCallAsync(
                static (member, request, options) => member.Sessions.AcknowledgeResponsesAsync(request, options),
                request,
                _settings.CallTimeout,
                _closingToken
            );
        }
    }
}
