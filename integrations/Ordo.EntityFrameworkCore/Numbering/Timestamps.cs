namespace Ordo.EntityFrameworkCore;

/// <summary>Creates timestamps in microseconds since 1970. Every database stores and compares those exactly.</summary>
internal sealed class Timestamps(TimeProvider clock)
{
    private const long MaxLead = TimeSpan.MicrosecondsPerSecond;

    private readonly Lock _lock = new();
    private long _last;

    public long Now => (clock.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>Returns a value above the previous one, unless the clock moved back by more than a second.</summary>
    public long Next()
    {
        lock (_lock)
        {
            var now = Now;
            _last = _last - now is >= 0 and < MaxLead ? _last + 1 : now;
            return _last;
        }
    }
}
