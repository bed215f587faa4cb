using System.Threading.RateLimiting;
using Ordo.Server.Runtime;

namespace Ordo.Server.ZooKeeper;

/// <summary>Limits the unfinished writes of all ZooKeeper connections together.</summary>
/// <remarks>
/// A member whose queue is full rejects commands. ZooKeeper clients know no "busy" error, so they would have to be
/// disconnected. This limit is lower than the member's, and makes the connections wait in turn instead.
/// </remarks>
internal sealed class WriteLimiter : IDisposable
{
    /// <summary>A write needs one permit, and one more for each time this many bytes.</summary>
    private const int BytesPerPermit = 4096;

    private readonly ConcurrencyLimiter _limiter;
    private readonly int _permitCount;

    public WriteLimiter(MemberSettings settings)
    {
        var memberLimit = Math.Min(settings.MaxPendingRequests, settings.MaxRequestBytes / BytesPerPermit);
        _permitCount = (int)Math.Max(memberLimit / 4, 1);

        // The queue needs no limit of its own, because each connection waits with at most one write.
        _limiter = new ConcurrencyLimiter(new() { PermitLimit = _permitCount, QueueLimit = int.MaxValue });
    }

    /// <summary>Waits until a write of this size may start. Dispose the result when the write has finished.</summary>
    public ValueTask<RateLimitLease> AcquireAsync(int bytes, CancellationToken cancellation) =>
        _limiter.AcquireAsync(Math.Min(1 + (bytes / BytesPerPermit), _permitCount), cancellation);

    public void Dispose() => _limiter.Dispose();
}
