using System.Collections.Concurrent;
using NATS.Client.Core;
using NATS.Client.JetStream;
using NATS.Client.JetStream.Models;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>Three NATS servers with one JetStream stream. The sequence number of a message serves as the ID.</summary>
/// <remarks>NATS 2.10 has no batch request. Its client pipelines messages, and the leader batches them.</remarks>
internal sealed class NatsSystem() : ComparedSystem("nats")
{
    private const string Subject = "stream";

    private int _firstPort;
    private string? _leaderUrl;

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        Prerequisite.RequirePrograms("nats-server");
        var servers = Enumerable
            .Range(0, ClusterSize)
            .Select(_ => (Port: TestPortAllocator.AllocateTcp(), RoutePort: TestPortAllocator.AllocateTcp()))
            .ToList();
        var routes = string.Join(", ", servers.Select(server => $"nats://127.0.0.1:{server.RoutePort}"));
        foreach (var (port, routePort) in servers)
        {
            // A server is named after its port, so that a client can find the leader.
            var configuration = $$"""
                server_name: "{{port}}"
                listen: "127.0.0.1:{{port}}"
                jetstream { store_dir: "{{port}}", sync_interval: always }
                cluster { name: benchmark, listen: "127.0.0.1:{{routePort}}", routes: [{{routes}}] }
                """;
            File.WriteAllText(Path.Combine(directory, $"{port}.conf"), configuration);
            var server = Own(TestChildProcess.Start(directory, "nats-server", ["-c", $"{port}.conf"], GoEnvironment));
            await server.WaitForErrorLineAsync(line => line.Contains("Server is ready", StringComparison.Ordinal));
        }

        _firstPort = servers[0].Port;
        _leaderUrl = null;
        return (await OpenAsync($"127.0.0.1:{_firstPort}")).Connection.ServerInfo!.Version;
    }

    public override async Task<Execute> ConnectAsync(Workload workload, CancellationToken stop)
    {
        _leaderUrl ??= await CreateStreamAsync(workload.Operation, stop);
        var client = await OpenAsync(_leaderUrl);
        var revisions = new ConcurrentDictionary<string, long>();
        return workload.Operation switch
        {
            Operation.KeyedId => async key => await PublishAsync(client, Subject, [], new() { MsgId = key }),
            Operation.Publish => async _ => await PublishAsync(client, Subject, CreateMessage(), options: null),
            _ => LockAsync,
        };

        async ValueTask<long?> LockAsync(string name)
        {
            await SetHolderAsync(name, holder: [1]);
            await SetHolderAsync(name, holder: []);
            return null;
        }

        // This is the compare-and-set update of a key-value bucket. Remembering the revision saves a read.
        async ValueTask SetHolderAsync(string name, byte[] holder)
        {
            var expected = new NatsJSPubOpts { ExpectedLastSubjectSequence = (ulong)revisions.GetOrAdd(name, 0) };
            revisions[name] = await PublishAsync(client, $"{Subject}.{name}", holder, expected);
        }
    }

    private static async ValueTask<long> PublishAsync(
        NatsJSContext client,
        string subject,
        byte[] data,
        NatsJSPubOpts? options
    )
    {
        var acknowledgment = await client.PublishAsync(subject, data, opts: options);
        return acknowledgment.Error is { } error ? throw new NatsJSApiException(error) : (long)acknowledgment.Seq;
    }

    /// <summary>Returns the address of the new stream's leader.</summary>
    private async Task<string> CreateStreamAsync(Operation operation, CancellationToken stop)
    {
        var client = await OpenAsync($"127.0.0.1:{_firstPort}");
        var configuration = new StreamConfig(Subject, [Subject, $"{Subject}.*"])
        {
            NumReplicas = ClusterSize,
            Storage = StreamConfigStorage.File,
            DuplicateWindow = TimeSpan.FromDays(7),
            MaxMsgsPerSubject = operation == Operation.Lock ? 1 : -1,
        };
        string? leader = null;
        var lastError = "none";
        await Eventually.TrueAsync(
            () => $"NATS has created the stream (last error: {lastError})",
            async () =>
            {
                try
                {
                    var creation = client.CreateStreamAsync(configuration, stop).AsTask();
                    leader = (await creation.WaitAsync(TimeSpan.FromSeconds(1), stop)).Info.Cluster?.Leader;
                }
                catch (Exception failure) when (failure is NatsException or TimeoutException)
                {
                    // The servers have not found each other or elected a leader yet.
                    lastError = failure.Message;
                }

                return leader is not null;
            }
        );
        return $"127.0.0.1:{leader}";
    }

    private async Task<NatsJSContext> OpenAsync(string url)
    {
        var options = new NatsOpts
        {
            Url = url,
            RequestTimeout = RequestTimeout,
            RequestReplyMode = NatsRequestReplyMode.Direct,
        };
        var connection = Own(new NatsConnection(options));
        await connection.ConnectAsync();
        return new NatsJSContext(connection);
    }
}
