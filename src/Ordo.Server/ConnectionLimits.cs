using Microsoft.Extensions.Logging;
using Ordo.Server.Options;

namespace Ordo.Server;

/// <summary>The connection limits of a member's API port and peer port.</summary>
/// <remarks>
/// The limits are separate, so that clients cannot lock out other members. Together they stay below the open file limit
/// of the process.
/// </remarks>
internal sealed partial class ConnectionLimits : IDisposable
{
    /// <summary>
    /// The most bytes that a connection buffers before its request handler reads them. Kestrel's default is 1 MiB.
    /// </summary>
    public const int ReadAheadBytes = 64 * 1024;

    /// <summary>
    /// The member allows one API connection for every this many bytes of heap. A connection with full buffers uses
    /// about a third of this amount. Connections can therefore fill only about a third of the heap.
    /// </summary>
    private const int HeapBytesPerConnection = 512 * 1024;

    /// <summary>
    /// The connection limit of the peer port. Each peer needs only one connection, but the limit leaves capacity for
    /// reconnects and for connections from unrelated programs.
    /// </summary>
    private const int MaxPeerConnections = 1024;

    /// <summary>
    /// Each port allows at least this many connections that have sent no data yet. A port can therefore accept a burst
    /// of new connections even if its overall connection limit is low.
    /// </summary>
    private const int MinPendingConnectionLimit = 64;

    private static readonly Lock MemberCountLock = new();
    private static int _inProcessMemberCount;

    /// <summary>
    /// The most members that have run in this process at once. Each member's share of the file descriptors is based on
    /// this peak. A member therefore keeps its share while it restarts.
    /// </summary>
    private static volatile int _peakInProcessMemberCount = 1;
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
            "Have clients reuse connections, or raise requests:maxConnections and the open file limit "
                + "(ulimit -n). The member may also need more memory, because it allows only one connection per "
                + "512 KiB of heap.",
            log,
            options.Clock
        );
        PendingConnectionLimiter = new ConnectionLimiter(
            "API",
            () => Math.Max(MinPendingConnectionLimit, GetMaxApiConnections() / 2),
            "Look for a client that connects without sending data.",
            log,
            options.Clock,
            "connections that have sent nothing yet"
        );
        PeerLimiter = new ConnectionLimiter(
            "peer",
            () => Math.Min(MaxPeerConnections, budget.GetMaxPeerConnections(_peakInProcessMemberCount)),
            "Make sure that only members can reach this port.",
            log,
            options.Clock
        );

        int GetMaxApiConnections() => Math.Min(maxConnections, budget.GetMaxApiConnections(_peakInProcessMemberCount));
    }

    public long RejectedCount =>
        ApiLimiter.RejectedCount + PendingConnectionLimiter.RejectedCount + PeerLimiter.RejectedCount;

    /// <summary>Limits the connections to the API port and the ZooKeeper port together.</summary>
    public ConnectionLimiter ApiLimiter { get; }

    /// <summary>
    /// Limits the API connections that have sent no data yet, so that they cannot crowd out active clients.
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

    /// <summary>Counts a new member. Returns true if it is the only one in this process.</summary>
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
        Message = "Lowered the connection limit of the API port. The open file limit is {Files}, which allows "
            + "{Available} connections, but requests:maxConnections is {Configured}. Raise the open file limit with "
            + "'ulimit -n', or with LimitNOFILE= in a systemd unit."
    )]
    private static partial void LogConnectionLimitLowered(ILogger log, int files, int available, int configured);
}
