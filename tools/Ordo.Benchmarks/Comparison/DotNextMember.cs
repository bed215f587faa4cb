using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using System.Text;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Comparison;

/// <summary>A process of <see cref="DotNextSystem"/>. The leader prints a TCP port, and serves one client.</summary>
/// <remarks>
/// The client sends a line of comma-separated idempotency keys, which may be empty. The line becomes one log entry,
/// and the response is a line with one ID for each key.
/// </remarks>
internal static class DotNextMember
{
    public const string CommandName = "dotnext-member";

    /// <summary>A request with this key resets the counter and deletes all keys.</summary>
    public const string ResetKey = "reset";

    public const int BufferBytes = 64 * 1024;

    public static CliCommand CreateCommand()
    {
        var directory = new Argument<string>("directory");
        var port = new Argument<int>("port");
        var allPorts = new Argument<int[]>("all-ports");
        var isChild = ParentWatcher.CreateExitOnStdinCloseOption();
        var command = new CliCommand(CommandName, "Runs a dotNext member.") { directory, port, allPorts, isChild };
        command.Hidden = true;
        command.SetAction(parsed =>
            RunAsync(
                parsed.GetRequiredValue(directory),
                Configure(parsed.GetValue(port), parsed.GetRequiredValue(allPorts)),
                ParentWatcher.CreateStdinClosedToken(parsed.GetValue(isChild))
            )
        );
        return command;
    }

    private static RaftCluster.TcpConfiguration Configure(int port, int[] allPorts)
    {
        var configuration = new RaftCluster.TcpConfiguration(new IPEndPoint(IPAddress.Loopback, port))
        {
            ColdStart = false,
            ConfigurationStorage = null,
            TransmissionBlockSize = BufferBytes,

            // The client cannot follow a new leader, so the load of the other systems must not cause an election.
            LowerElectionTimeout = 4000,
            UpperElectionTimeout = 8000,
        };
        var storage = (InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage!;
        var members = storage.CreateInitialConfigurationBuilder();
        foreach (var memberPort in allPorts)
        {
            members.Add(new IPEndPoint(IPAddress.Loopback, memberPort));
        }

        members.Build();
        return configuration;
    }

    private static async Task RunAsync(
        string directory,
        RaftCluster.TcpConfiguration configuration,
        CancellationToken stop
    )
    {
        var options = new WriteAheadLog.Options
        {
            Location = Path.Combine(directory, "log"),

            // dotNext recommends private memory for fast writes. With large chunks, most batches flush one data file.
            MemoryManagement = WriteAheadLog.MemoryManagementStrategy.PrivateMemory,
            ChunkSize = 1024 * 1024,
        };
        await using var counter = new Counter(Directory.CreateDirectory(Path.Combine(directory, "snapshots")));
        await using var log = new WriteAheadLog(options, counter);
        await using var cluster = new RaftCluster(configuration) { AuditTrail = log };
        await cluster.StartAsync(stop);
        await cluster.WaitForLeadershipAsync(stop);
        await ServeAsync(cluster, stop);
    }

    private static async Task ServeAsync(IRaftCluster cluster, CancellationToken stop)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port: 0);
        listener.Start();
        Console.Out.WriteLine(((IPEndPoint)listener.LocalEndpoint).Port);
        using var connection = await listener.AcceptTcpClientAsync(stop);
        connection.NoDelay = true;
        var stream = connection.GetStream();
        using var reader = new StreamReader(stream, bufferSize: BufferBytes);
        while (await reader.ReadLineAsync(stop) is { } keys)
        {
            var ids = new TaskCompletionSource<long[]>(TaskCreationOptions.RunContinuationsAsynchronously);

            // The line break distinguishes a request without a key from the empty entry of a new leader.
            ReadOnlyMemory<byte> entry = Encoding.UTF8.GetBytes($"{keys}\n");
            await cluster.ReplicateAsync(entry, ids, stop);
            var response = string.Join(',', await ids.Task.WaitAsync(stop));
            await stream.WriteAsync(Encoding.UTF8.GetBytes($"{response}\n"), stop);
        }
    }

    private sealed class Counter(DirectoryInfo directory) : SimpleStateMachine(directory)
    {
        private readonly Dictionary<string, long> _idsByKey = [];
        private long _lastId;

        protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
        {
            if (!entry.IsConfiguration && entry.TryGetPayload(out var payload) && !payload.IsEmpty)
            {
                var keys = Encoding.UTF8.GetString(payload.Slice(0, payload.Length - 1)).Split(',');
                var ids = Array.ConvertAll(keys, Next);
                (entry.Context as TaskCompletionSource<long[]>)?.SetResult(ids);
            }

            return ValueTask.FromResult(false); // Never take a snapshot.
        }

        protected override ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token) =>
            throw new NotSupportedException();

        protected override ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token) =>
            throw new NotSupportedException();

        private long Next(string key)
        {
            if (key == ResetKey)
            {
                _idsByKey.Clear();
                _lastId = 0;
                return 0;
            }

            var isNew = key.Length == 0 || _idsByKey.TryAdd(key, _lastId + 1);
            return isNew ? ++_lastId : _idsByKey[key];
        }
    }
}
