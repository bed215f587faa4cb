using Microsoft.Extensions.Logging;
using Ordo.Server.Options;

namespace Ordo.Server.FlowControl;

/// <summary>Computes the number of connection slots of a member's client ports and peer port.</summary>
/// <remarks>Together they stay below the open file limit of the process.</remarks>
internal sealed partial class ConnectionLimits : IDisposable
{
    /// <summary>
    /// The member allows one client connection for every this many bytes of heap. The buffers of a socket, which are
    /// not metered, can use about a third of this amount. Metered memory can use another quarter.
    /// </summary>
    private const int HeapBytesPerConnection = 512 * 1024;

    /// <summary>Even the smallest heap allows this many client connections.</summary>
    private const int MinHeapLimit = 64;

    /// <summary>The most connections to the peer port whose handshake has not been accepted.</summary>
    private const int MaxPeerConnections = 256;

    private const long MinClientMemoryBytes = 48L * 1024 * 1024;

    /// <summary>The metered memory of all handshakes on the peer port.</summary>
    public const long PeerMemoryBytes = 16L * 1024 * 1024;

    private static readonly Lock MemberCountLock = new();
    private static int _inProcessMemberCount;

    /// <summary>
    /// The most members that have run in this process at once. Each member's share of the file descriptors is based on
    /// this peak. A member therefore keeps its share while it restarts.
    /// </summary>
    private static volatile int _peakInProcessMemberCount = 1;
    private readonly FileDescriptorBudget _budget;
    private readonly int _maxClientConnections;
    private bool _isDisposed;

    public ConnectionLimits(OrdoMemberOptions options, ILoggerFactory loggerFactory, FileDescriptorBudget budget)
    {
        budget.EnsureSufficient();
        var log = loggerFactory.CreateLogger<ConnectionLimits>();
        var isOnlyMember = RegisterMember();
        if (
            isOnlyMember
            && budget.GetMaxApiConnections(memberCount: 1) is var available
            && available < options.MaxConnections
        )
        {
            LogConnectionLimitLowered(log, budget.OpenFileLimit, available, options.MaxConnections);
        }

        var heapLimit = Math.Max(options.EffectiveMemoryBytes / HeapBytesPerConnection, MinHeapLimit);
        _maxClientConnections = (int)Math.Min(heapLimit, options.MaxConnections);
        _budget = budget;
        ClientMemoryBytes = Math.Max(options.EffectiveMemoryBytes / 4, MinClientMemoryBytes);
    }

    /// <summary>The metered memory of all client connections.</summary>
    public long ClientMemoryBytes { get; }

    public int GetClientLimit() =>
        Math.Min(_maxClientConnections, _budget.GetMaxApiConnections(_peakInProcessMemberCount));

    public int GetPeerLimit() => Math.Min(MaxPeerConnections, _budget.GetMaxPeerConnections(_peakInProcessMemberCount));

    public void Dispose()
    {
        lock (MemberCountLock)
        {
            _inProcessMemberCount -= _isDisposed ? 0 : 1;
            _isDisposed = true;
        }
    }

    /// <summary>Counts a new member. Returns true if it is the only one in this process.</summary>
    private static bool RegisterMember()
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
