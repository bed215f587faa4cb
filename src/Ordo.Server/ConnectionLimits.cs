using Microsoft.Extensions.Logging;
using Ordo.Server.Options;

namespace Ordo.Server;

/// <summary>
/// The limits of a member's two ports: apart, so that clients keep no member out, and below what the process may open.
/// </summary>
internal sealed partial class ConnectionLimits : IDisposable
{
    /// <summary>How much a connection receives ahead of its request handler. Kestrel's default is 1 MiB.</summary>
    public const int ReadAheadBytes = 64 * 1024;

    /// <summary>
    /// A connection with full buffers uses about a third of this, so connections get a third of the heap.
    /// </summary>
    private const int HeapBytesPerConnection = 512 * 1024;

    private const int MaxPeerConnections = 1024; // Every member dials one; more come from members that dial again, or from strangers.
    private const int MinPendingConnectionLimit = 64; // A port with few connections takes a burst of new ones, which say nothing for a moment.

    private static readonly Lock MemberCountLock = new();
    private static int _inProcessMemberCount;
    private static volatile int _peakInProcessMemberCount = 1; // The most members at once so far: one that starts again finds its part as it was.
    private bool _isDisposed;

    public ConnectionLimits(OrdoMemberOptions options, ILoggerFactory loggerFactory, FileDescriptorBudget budget)
    {
        budget.EnsureSufficient();
        var log = loggerFactory.CreateLogger<ConnectionLimiter>();
        if (
            RegisterMemberAndCheckIfAlone()
            && budget.GetMaxApiConnections(memberCount: 1) is var available
            && available < options.MaxConnections
        )
        {
            LogConnectionLimitLowered(log, budget.OpenFileLimit, available, options.MaxConnections);
        }

        var maxConnections = (int)
            Math.Clamp(options.EffectiveMemoryBytes / HeapBytesPerConnection, MinPendingConnectionLimit, int.MaxValue);
        maxConnections = Math.Min(maxConnections, options.MaxConnections);
        ApiLimiter = new ConnectionLimiter(
            "API",
            GetMaxApiConnections,
            "Have clients reuse connections, or raise requests:maxConnections and the limit of open files (ulimit -n). Each also needs 512 KiB of heap.",
            log,
            TimeProvider.System
        );
        PendingConnectionLimiter = new ConnectionLimiter(
            "API",
            () => Math.Max(MinPendingConnectionLimit, GetMaxApiConnections() / 2),
            "Something connects and sends nothing.",
            log,
            TimeProvider.System,
            "connections that have sent nothing yet"
        );
        PeerLimiter = new ConnectionLimiter(
            "peer",
            () => Math.Min(MaxPeerConnections, budget.GetMaxPeerConnections(_peakInProcessMemberCount)),
            "Only members should reach it.",
            log,
            TimeProvider.System
        );

        int GetMaxApiConnections() => Math.Min(maxConnections, budget.GetMaxApiConnections(_peakInProcessMemberCount));
    }

    public long RejectedCount =>
        ApiLimiter.RejectedCount + PendingConnectionLimiter.RejectedCount + PeerLimiter.RejectedCount;

    public ConnectionLimiter ApiLimiter { get; }

    /// <summary>
    /// Connections to the API port that have sent nothing yet: half of all at most, so that they never fill the port.
    /// </summary>
    public ConnectionLimiter PendingConnectionLimiter { get; }

    public ConnectionLimiter PeerLimiter { get; }

    public void Dispose()
    {
        lock (MemberCountLock)
        {
            _inProcessMemberCount -= _isDisposed ? 0 : 1;
            _isDisposed = true;
        }
    }

    /// <summary>Counts the member in; true when it is the only one.</summary>
    private static bool RegisterMemberAndCheckIfAlone()
    {
        lock (MemberCountLock)
        {
            _inProcessMemberCount++;
            _peakInProcessMemberCount = Math.Max(_peakInProcessMemberCount, _inProcessMemberCount);
            return _inProcessMemberCount == 1;
        }
    }

    [LoggerMessage(
        EventId = 31,
        Level = LogLevel.Warning,
        Message = "This process may have {Files} files open, which leaves {Available} connections to the API port, not the {Configured} of requests:maxConnections. To have more, raise the limit: ulimit -n, or LimitNOFILE= of systemd."
    )]
    private static partial void LogConnectionLimitLowered(ILogger log, int files, int available, int configured);
}
