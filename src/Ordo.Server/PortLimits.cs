using Microsoft.Extensions.Logging;
using Ordo.Server.Options;

namespace Ordo.Server;

/// <summary>
/// The limits of a member's two ports: apart, so that clients keep no member out, and below what the process may open.
/// </summary>
internal sealed partial class PortLimits : IDisposable
{
    /// <summary>How much a connection receives ahead of its request handler. Kestrel's default is 1 MiB.</summary>
    public const int ReadAheadBytes = 64 * 1024;

    /// <summary>
    /// A connection with full buffers uses about a third of this, so connections get a third of the heap.
    /// </summary>
    private const int HeapBytesPerConnection = 512 * 1024;

    private const int MaxPeerConnections = 1024; // Every member dials one; more come from members that dial again, or from strangers.
    private const int LeastWaiting = 64; // A port with few connections takes a burst of new ones, which say nothing for a moment.

    private static readonly Lock Counting = new();
    private static int _members;
    private static volatile int _parts = 1; // The most members at once so far: one that starts again finds its part as it was.
    private bool _left;

    public PortLimits(OrdoMemberOptions options, ILoggerFactory loggers, OpenFiles files)
    {
        files.ExpectEnough();
        var log = loggers.CreateLogger<ConnectionLimit>();
        if (Join() && files.ApiConnections(members: 1) is var room && room < options.MaxConnections)
        {
            LogLowered(log, files.Limit, room, options.MaxConnections);
        }

        var maxConnections = (int)
            Math.Clamp(options.EffectiveMemoryBytes / HeapBytesPerConnection, LeastWaiting, int.MaxValue);
        maxConnections = Math.Min(maxConnections, options.MaxConnections);
        Api = new ConnectionLimit(
            "API",
            MostClients,
            "Have clients reuse connections, or raise requests:maxConnections and the limit of open files (ulimit -n). Each also needs 512 KiB of heap.",
            log,
            TimeProvider.System
        );
        Waiting = new ConnectionLimit(
            "API",
            () => Math.Max(LeastWaiting, MostClients() / 2),
            "Something connects and sends nothing.",
            log,
            TimeProvider.System,
            "connections that have sent nothing yet"
        );
        Peers = new ConnectionLimit(
            "peer",
            () => Math.Min(MaxPeerConnections, files.PeerConnections(_parts)),
            "Only members should reach it.",
            log,
            TimeProvider.System
        );

        int MostClients() => Math.Min(maxConnections, files.ApiConnections(_parts));
    }

    public long Refused => Api.Refused + Waiting.Refused + Peers.Refused;

    public ConnectionLimit Api { get; }

    /// <summary>
    /// Connections to the API port that have sent nothing yet: half of all at most, so that they never fill the port.
    /// </summary>
    public ConnectionLimit Waiting { get; }

    public ConnectionLimit Peers { get; }

    public void Dispose()
    {
        lock (Counting)
        {
            _members -= _left ? 0 : 1;
            _left = true;
        }
    }

    /// <summary>Counts the member in; true when it is the only one.</summary>
    private static bool Join()
    {
        lock (Counting)
        {
            _members++;
            _parts = Math.Max(_parts, _members);
            return _members == 1;
        }
    }

    [LoggerMessage(
        EventId = 31,
        Level = LogLevel.Warning,
        Message = "This process may have {Files} files open, which leaves {Room} connections to the API port, not the {Configured} of requests:maxConnections. To have more, raise the limit: ulimit -n, or LimitNOFILE= of systemd."
    )]
    private static partial void LogLowered(ILogger log, int files, int room, int configured);
}
