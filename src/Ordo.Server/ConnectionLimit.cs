using Microsoft.Extensions.Logging;

namespace Ordo.Server;

/// <summary>
/// Counts the connections of a port up to its limit, and those above it, of which it warns at most once a minute.
/// </summary>
internal sealed partial class ConnectionLimit(
    string port,
    Func<int> most,
    string advice,
    ILogger<ConnectionLimit> log,
    TimeProvider time,
    string kind = "connections"
)
{
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(1); // So that it fills no disk while clients dial again and again.

    private int _open;
    private long _refused;
    private long _warnAgainMs = long.MinValue;

    public long Refused => Interlocked.Read(ref _refused);

    public void Refuse()
    {
        var refused = Interlocked.Increment(ref _refused);
        var (nowMs, dueMs) = ((long)time.GetElapsedTime(0).TotalMilliseconds, Interlocked.Read(ref _warnAgainMs));
        if (
            nowMs >= dueMs
            && Interlocked.CompareExchange(ref _warnAgainMs, nowMs + (long)Silence.TotalMilliseconds, dueMs) == dueMs
        )
        {
            LogRefused(port, most(), kind, refused, advice);
        }
    }

    /// <summary>
    /// Counts a connection in, and refuses it when it is one too many; <see cref="Leave"/> follows each call.
    /// </summary>
    public bool TryEnter()
    {
        if (Interlocked.Increment(ref _open) <= most())
        {
            return true;
        }

        Refuse();
        return false;
    }

    public void Leave() => Interlocked.Decrement(ref _open);

    [LoggerMessage(
        EventId = 30,
        Level = LogLevel.Warning,
        Message = "The {Port} port has its {Most} {Kind}; {Refused} more were closed since the start. {Advice}"
    )]
    private partial void LogRefused(string port, int most, string kind, long refused, string advice);
}
