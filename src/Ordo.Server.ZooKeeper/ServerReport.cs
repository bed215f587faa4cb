using System.Diagnostics;
using Ordo.Primitives;
using Ordo.Protocol.V1;
using Ordo.Server.FlowControl;
using Ordo.Server.Runtime;
using Ordo.StateMachine;
using static System.FormattableString;

namespace Ordo.Server.ZooKeeper;

/// <summary>Formats the lines that the <see cref="FourLetterCommands"/> print.</summary>
/// <remarks>Monitoring tools parse these lines, so the spelling and spacing are those of ZooKeeper 3.8.</remarks>
internal sealed class ServerReport(ZooKeeperServices services, ServerReport.Status status)
{
    private const int MaxListLines = 10_000;
    private const int MaxListCharacters = 1_000_000;
    private const string TruncationNotice = "(The list is truncated.)";

    private readonly List<ZooKeeperSession> _sessions = services.Sessions.ToList();
    private readonly Traffic _traffic = services.Traffic.Read();

    /// <summary>The version text. Clients use its first three numbers to decide which operations exist.</summary>
    /// <remarks>
    /// Monitoring tools cut the version at the comma, and some accept neither a plus sign nor another form of the date.
    /// Ordo's builds are reproducible and have no date, so this one is fixed.
    /// </remarks>
    public static string Version { get; } =
        $"3.8.0-ordo-{ProductVersion.InformationalVersion.Replace('+', '-')}, built on 01/01/1970 00:00 GMT";

    private int OutstandingRequests => _sessions.Sum(session => session.Client.Statistics.OutstandingRequests);

    private TreeVersion Tree => services.Host.TreeFeed.Current.Tree;

    private string Mode =>
        status.Cluster.Members.FirstOrDefault(member => member.Id == services.Host.Id)?.Role switch
        {
            _ when status.Cluster.Members.Count == 1 => "standalone",
            MemberRole.Leader => "leader",
            MemberRole.Learner or MemberRole.Joining => "observer",
            _ => "follower",
        };

    /// <summary>Reads the local state for a report. Returns null if the member cannot commit commands now.</summary>
    public static async Task<Status?> ReadStatusAsync(ZooKeeperServices services)
    {
        var cluster = await services.Host.GetClusterStatusAsync();
        if (!cluster.Backend.IsHealthy)
        {
            return null;
        }

        var outcome = await services.Host.ReadAsync(
            state => new Status(cluster, state.Position, state.Quotas.GetUsage(QuotaResource.Tree).MemoryBytes),
            local: true,
            services.Options.RequestDeadline
        );
        return outcome.Failure is null ? outcome.Value : null;
    }

    public IEnumerable<string> FormatSummary(bool withClients)
    {
        yield return $"Zookeeper version: {Version}";
        if (withClients)
        {
            yield return "Clients:";
            foreach (var line in FormatConnections(withSessions: false))
            {
                yield return line;
            }
        }

        var (min, max) = (Math.Floor(_traffic.MinMs), Math.Ceiling(_traffic.MaxMs));
        yield return Invariant($"Latency min/avg/max: {min}/{_traffic.AverageMs:0.0###}/{max}");
        yield return $"Received: {_traffic.Requests}";
        yield return $"Sent: {_traffic.SentPackets}";
        yield return $"Connections: {_sessions.Count}";
        yield return $"Outstanding: {OutstandingRequests}";
        yield return $"Zxid: 0x{status.Position:x}";
        yield return $"Mode: {Mode}";
        yield return $"Node count: {Tree.NodeCount}";
    }

    public IEnumerable<string> FormatMetrics()
    {
        var tree = Tree;
        using var process = Process.GetCurrentProcess();
        List<(string Name, object Value)> metrics =
        [
            ("version", Version),
            ("server_state", Mode),
            ("min_latency", Math.Floor(_traffic.MinMs)),
            ("avg_latency", _traffic.AverageMs),
            ("max_latency", Math.Ceiling(_traffic.MaxMs)),
            ("packets_received", _traffic.Requests),
            ("packets_sent", _traffic.SentPackets),
            ("num_alive_connections", _sessions.Count),
            ("outstanding_requests", OutstandingRequests),
            ("znode_count", tree.NodeCount),
            ("watch_count", services.WatchCount),
            ("ephemerals_count", tree.LeaseIds.Sum(id => tree.GetEphemerals(id).Count)),
            ("approximate_data_size", status.TreeBytes),
            ("open_file_descriptor_count", process.HandleCount),
            ("max_file_descriptor_count", FileDescriptorBudget.Current.OpenFileLimit),
        ];
        if (Mode == "leader")
        {
            metrics.Add(
                ("synced_followers", status.Cluster.Members.Count(member => member.Role == MemberRole.Follower))
            );
            metrics.Add(
                ("synced_observers", status.Cluster.Members.Count(member => member.Role == MemberRole.Learner))
            );
        }

        return metrics.Select(metric => Invariant($"zk_{metric.Name}\t{metric.Value}"));
    }

    public IEnumerable<string> FormatConfiguration()
    {
        var options = services.Options;
        var port = options.SelfMemberEntry.ZooKeeperPort;
        var (cleartextPort, tlsPort) = options.Certificate is null ? (port, -1) : (-1, port);
        var directoryBytes = MeasureDataDirectory();
        return
        [
            Invariant($"clientPort={cleartextPort}"),
            Invariant($"secureClientPort={tlsPort}"),
            $"dataDir={options.DataDirectory}",
            $"dataDirSize={directoryBytes}",
            $"dataLogDir={options.DataDirectory}",
            $"dataLogSize={directoryBytes}",
            $"tickTime={ConnectRequest.MinTimeoutMs / 2}",
            "maxClientCnxns=0",
            $"minSessionTimeout={ConnectRequest.MinTimeoutMs}",
            $"maxSessionTimeout={ConnectRequest.MaxTimeoutMs}",
            $"serverId={options.MemberId}",
        ];
    }

    /// <remarks>ZooKeeper also reports the same size twice if the log and the snapshots share a directory.</remarks>
    public IEnumerable<string> FormatDirectorySizes()
    {
        var bytes = MeasureDataDirectory();
        return [$"datadir_size: {bytes}", $"logdir_size: {bytes}"];
    }

    public IEnumerable<string> FormatConnections(bool withSessions) =>
        Truncate(_sessions.Select(session => FormatConnection(session, withSessions))).Append("");

    public IEnumerable<string> FormatDump()
    {
        var tree = Tree;
        var ephemerals = tree.LeaseIds.SelectMany(id => FormatGroup($"0x{id:x}:", tree.GetEphemerals(id)));
        var connections = _sessions.Select(session => $"\tip: /{session.Client.EndPoint} sessionId: 0x{session.Id:x}");
        string[] heading = ["ephemeral nodes dump:", $"Sessions with Ephemerals ({tree.LeaseIds.Count()}):"];
        return heading.Concat(Truncate(ephemerals)).Append("Connections dump:").Concat(Truncate(connections));
    }

    public IEnumerable<string> FormatWatchCounts()
    {
        var watchers = services.Watches.Sum(tree => tree.ReadWatches(watches => watches.Watchers.Count));
        var paths = services.Watches.Sum(tree => tree.ReadWatches(watches => watches.PathCount));
        return [$"{watchers} connections watching {paths} paths", $"Total watches:{services.WatchCount}"];
    }

    public IEnumerable<string> FormatWatchesBySession() =>
        FormatGroups(ListWatches().GroupBy(watch => watch.SessionId, watch => watch.Path, StringComparer.Ordinal));

    public IEnumerable<string> FormatWatchesByPath() =>
        FormatGroups(ListWatches().GroupBy(watch => watch.Path, watch => watch.SessionId, StringComparer.Ordinal));

    private static string FormatConnection(ZooKeeperSession session, bool withSession)
    {
        var statistics = session.Client.Statistics;
        var traffic = statistics.Traffic.Read();
        var fields = $"queued={statistics.OutstandingRequests},recved={traffic.Requests},sent={traffic.SentPackets}";
        if (withSession)
        {
            fields +=
                $",sid=0x{session.Id:x},est={statistics.ConnectedAt.ToUnixTimeMilliseconds()}"
                + $",to={(long)session.Timeout.TotalMilliseconds},minlat={(long)traffic.MinMs}"
                + $",avglat={(long)traffic.AverageMs},maxlat={(long)Math.Ceiling(traffic.MaxMs)}";
        }

        return $" /{session.Client.EndPoint}[1]({fields})";
    }

    private static IEnumerable<string> FormatGroups(IEnumerable<IGrouping<string, string>> groups) =>
        Truncate(groups.SelectMany(group => FormatGroup(group.Key, group))).Append("");

    /// <remarks>The text is sanitized, because a path can contain Unicode line separators.</remarks>
    private static IEnumerable<string> FormatGroup(string heading, IEnumerable<string> entries) =>
        entries.Select(entry => $"\t{LineSanitizer.Sanitize(entry)}").Prepend(LineSanitizer.Sanitize(heading));

    private static IEnumerable<string> Truncate(IEnumerable<string> lines)
    {
        var characters = 0;
        foreach (var (index, line) in lines.Index())
        {
            characters += line.Length;
            if (index == MaxListLines || characters > MaxListCharacters)
            {
                yield return TruncationNotice;
                yield break;
            }

            yield return line;
        }
    }

    private IEnumerable<(string SessionId, string Path)> ListWatches() =>
        from watch in services
            .Watches.SelectMany(tree => tree.ReadWatches(watches => watches.Enumerate().Take(MaxListLines).ToList()))
            .Take(MaxListLines)
        join session in _sessions on ((EventQueue)watch.Watcher).Client equals session.Client
        select ($"0x{session.Id:x}", watch.Path);

    /// <remarks>The member may delete files meanwhile, and a member that runs in memory has no directory.</remarks>
    private long MeasureDataDirectory()
    {
        var directory = new DirectoryInfo(services.Options.DataDirectory);
        return directory.Exists ? directory.EnumerateFiles().Where(file => file.Exists).Sum(file => file.Length) : 0;
    }

    internal sealed record Status(ClusterStatus Cluster, ulong Position, long TreeBytes);
}
