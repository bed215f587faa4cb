using Microsoft.Extensions.Logging;

namespace Ordo.Server;

/// <summary>
/// Counts the connections of a port up to its limit, and those above it, of which it warns at most once a minute.
/// </summary>
internal sealed partial class ConnectionLimiter(
    string portName,
    Func<int> getLimit,
    string advice,
    ILogger<ConnectionLimiter> log,
    TimeProvider time,
    string kind = "connections"
)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1); // So that it fills no disk while clients dial again and again.

    private int _openCount;
    private long _rejectedCount;
    private long _nextWarningAtMs = long.MinValue;

    public long RejectedCount => Interlocked.Read(ref _rejectedCount);

    public void RecordRejection()
    {
        var rejectedCount = Interlocked.Increment(ref _rejectedCount);
        var (nowMs, dueMs) = ((long)time.GetElapsedTime(0).TotalMilliseconds, Interlocked.Read(ref _nextWarningAtMs));
        if (
            nowMs >= dueMs
            && Interlocked.CompareExchange(ref _nextWarningAtMs, nowMs + (long)WarningInterval.TotalMilliseconds, dueMs)
                == dueMs
        )
        {
            LogLimitReached(portName, getLimit(), kind, rejectedCount, advice);
        }
    }

    /// <summary>
    /// Counts a connection in, and refuses it when it is one too many; <see cref="ReleaseSlot"/> follows each call.
    /// </summary>
    public bool TryAcquireSlot()
    {
        if (Interlocked.Increment(ref _openCount) <= getLimit())
        {
            return true;
        }

        RecordRejection();
        return false;
    }

    public void ReleaseSlot() => Interlocked.Decrement(ref _openCount);

    [LoggerMessage(
        EventId = 30,
        Level = LogLevel.Warning,
        Message = "The {PortName} port has its {Limit} {Kind}; {RejectedCount} more were closed since the start. {Advice}"
    )]
    private partial void LogLimitReached(string portName, int limit, string kind, long rejectedCount, string advice);
}
