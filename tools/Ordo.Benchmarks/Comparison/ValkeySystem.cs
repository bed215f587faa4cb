using Ordo.TestKit;
using StackExchange.Redis;

namespace Ordo.Benchmarks.Comparison;

/// <summary>A Valkey primary that flushes each write. Clients also wait for one replica, if it has some.</summary>
/// <remarks>Each batch is one command. A wait blocks its connection, so each batch in flight has its own.</remarks>
internal sealed class ValkeySystem(string name, int replicas) : ComparedSystem(name)
{
    /// <summary>One command stores all keys, and none if a key is repeated.</summary>
    private const string NextIds = """
        local last = tonumber(server.call('GET', 'counter') or 0)
        local entries = {}
        for i, key in ipairs(KEYS) do
            entries[2 * i - 1] = key
            entries[2 * i] = last + i
        end
        if server.call('MSETNX', unpack(entries)) == 0 then return server.error_reply('A key is repeated.') end
        return server.call('INCRBY', 'counter', #KEYS)
        """;

    /// <summary>With the pattern <c>0-*</c>, the entries of a stream get the IDs 0-1, 0-2 and so on.</summary>
    private const string Publish = """
        local last
        for _, message in ipairs(ARGV) do last = server.call('XADD', 'messages', '0-*', 'm', message) end
        return last
        """;

    private const string Acquire = """
        for _, name in ipairs(KEYS) do assert(server.call('SET', name, ARGV[1], 'NX', 'EX', '60')) end
        """;

    private const string Release = """
        for _, name in ipairs(KEYS) do assert(server.call('DELIFEQ', name, ARGV[1]) == 1) end
        """;

    private static readonly string Configuration = $"""
        bind 127.0.0.1
        appendonly yes
        appendfsync always
        save ""
        auto-aof-rewrite-min-size 4gb
        maxmemory {MemoryMebibytes * 9 / 10}mb
        maxmemory-policy noeviction
        repl-diskless-sync-delay 0
        """;

    private int _primaryPort;

    public override bool Supports(Operation operation) => operation != Operation.DocumentNumber;

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        Prerequisite.RequirePrograms("valkey-server");
        _primaryPort = await StartServerAsync(directory);
        for (var i = 0; i < replicas; i++)
        {
            await StartServerAsync(directory, "--replicaof", "127.0.0.1", $"{_primaryPort}");
        }

        var database = await OpenAsync();
        await database.StringSetAsync("counter", 0);
        await database.ExecuteAsync("WAITAOF", 1, replicas, 0).WaitAsync(stop);
        return $"{await database.ScriptEvaluateAsync("return server.VALKEY_VERSION")}";
    }

    public override Task<Execute> ConnectAsync(Workload workload, CancellationToken stop) =>
        Batcher.CreateAsync(workload, maxBatchesInFlight: 2, async () =>
        {
            var database = await OpenAsync();
            return workload.Operation switch
            {
                Operation.PlainId => keys => IncrementAsync(database, keys.Length),
                Operation.KeyedId => keys => NextIdsAsync(database, keys),
                Operation.Publish => keys => PublishAsync(database, keys.Length),
                _ => keys => LockAsync(database, keys),
            };
        });

    private async Task<long[]?> IncrementAsync(IDatabase database, int count)
    {
        var last = await RunDurablyAsync(database, pipeline => pipeline.StringIncrementAsync("counter", count));
        return GetIdsEndingAt(last, count);
    }

    private async Task<long[]?> NextIdsAsync(IDatabase database, string[] keys) =>
        GetIdsEndingAt((long)await RunDurablyAsync(database, NextIds, keys), keys.Length);

    private async Task<long[]?> PublishAsync(IDatabase database, int count)
    {
        var last = await RunDurablyAsync(database, Publish, keys: [], [.. CreateMessages(count)]);
        return GetIdsEndingAt(ParseSuffix($"{last}"), count);
    }

    private async Task<long[]?> LockAsync(IDatabase database, string[] names)
    {
        await RunDurablyAsync(database, Acquire, names, "holder");
        await RunDurablyAsync(database, Release, names, "holder");
        return null;
    }

    private Task<RedisResult> RunDurablyAsync(
        IDatabase database,
        string script,
        string[] keys,
        params RedisValue[] arguments
    ) => RunDurablyAsync(database, pipeline => pipeline.ScriptEvaluateAsync(script, [.. keys], arguments));

    /// <remarks>
    /// <c>WAITAOF</c> would make a single caller wait for the replica's next periodic report, which comes once per
    /// second. <c>WAIT</c> suffices, because with <c>appendfsync always</c> a server flushes before it sends any
    /// output, including a replica's acknowledgment.
    /// </remarks>
    private async Task<T> RunDurablyAsync<T>(IDatabase database, Func<IBatch, Task<T>> addCommand)
    {
        var pipeline = database.CreateBatch();
        var result = addCommand(pipeline);
        var flushed = replicas > 0 ? pipeline.ExecuteAsync("WAIT", 1, 0) : Task.CompletedTask;
        pipeline.Execute();
        await flushed;
        return await result;
    }

    private async Task<int> StartServerAsync(string directory, params string[] arguments)
    {
        var port = TestPortAllocator.AllocateTcp();
        var data = Directory.CreateDirectory(Path.Combine(directory, $"{port}")).FullName;
        File.WriteAllText(Path.Combine(data, "valkey.conf"), Configuration);
        var server = Own(
            TestChildProcess.Start(data, "valkey-server", ["valkey.conf", "--port", $"{port}", .. arguments])
        );
        await server.WaitForOutputLineAsync(line => line.Contains("Ready to accept", StringComparison.Ordinal));
        return port;
    }

    public async Task<IDatabase> OpenAsync()
    {
        var options = new ConfigurationOptions
        {
            EndPoints = { { "127.0.0.1", _primaryPort } },
            AsyncTimeout = (int)RequestTimeout.TotalMilliseconds,
            SocketManager = SocketManager.ThreadPool,
        };
        return Own(await ConnectionMultiplexer.ConnectAsync(options)).GetDatabase();
    }
}
