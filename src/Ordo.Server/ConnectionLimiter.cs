using Microsoft.Extensions.Logging;

namespace Ordo.Server;

/// <summary>Limits the open connections of a port, and counts the rejected ones.</summary>
internal sealed partial class ConnectionLimiter(
    string portName,
    Func<int> getLimit,
    string advice,
    ILogger<ConnectionLimiter> log,
    TimeProvider clock,
    string kind = "connections"
)
{
    /// <summary>The minimum time between warnings, so that reconnecting clients cannot flood the log.</summary>
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private int _openCount;
    private long _rejectedCount;
    private long _nextWarningAtMs = long.MinValue;

    public long RejectedCount => Interlocked.Read(ref _rejectedCount);

    public void RecordRejection()
    {
        var rejectedCount = Interlocked.Increment(ref _rejectedCount);
        var (nowMs, dueMs) = ((long)clock.GetElapsedTime(0).TotalMilliseconds, Interlocked.Read(ref _nextWarningAtMs));
        if (
            nowMs >= dueMs
            && Interlocked.CompareExchange(ref _nextWarningAtMs, nowMs + (long)WarningInterval.TotalMilliseconds, dueMs)
                == dueMs
        )
        {
            LogLimitReached(portName, getLimit(), kind, rejectedCount, advice);
        }
    }

    /// <summary>Counts a new connection. Returns false if it exceeds the limit and must be closed.</summary>
    /// <remarks>Call <see cref="ReleaseSlot"/> once for each call, even if the result was false.</remarks>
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
        Message = "Rejected a connection. The {PortName} port is at its limit of {Limit} {Kind} "
            + "({RejectedCount} rejected since startup). {Advice}"
    )]
    private partial void LogLimitReached(string portName, int limit, string kind, long rejectedCount, string advice);
}
