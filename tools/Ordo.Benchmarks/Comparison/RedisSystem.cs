using Ordo.Cli.Bench;
using Ordo.CommandLine;
using Ordo.TestKit;
using StackExchange.Redis;

namespace Ordo.Benchmarks.Comparison;

/// <summary>One Redis server without replication that flushes every write, and one pipelined connection.</summary>
internal sealed class RedisSystem() : ComparedSystem("redis")
{
    private const string IncrementWithKeyScript = """
        local id = redis.call('GET', KEYS[2])
        if not id then
            id = redis.call('INCR', KEYS[1])
            redis.call('SET', KEYS[2], id, 'EX', 604800)
        end
        return id
        """;

    private static readonly TimeSpan LockTtl = TimeSpan.FromMinutes(1);

    private TestChildProcess? _server;
    private ConnectionMultiplexer? _connection;

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        Prerequisite.RequirePrograms("redis-server");
        var port = TestPortAllocator.AllocateTcp();
        string[] durability = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""];
        string[] arguments = ["--port", $"{port}", "--bind", "127.0.0.1", "--logfile", "log", .. durability];
        _server = TestChildProcess.Start(directory, "redis-server", arguments);
        try
        {
            _connection = await ConnectionMultiplexer.ConnectAsync(
                $"127.0.0.1:{port},abortConnect=false,asyncTimeout=60000"
            );
            await _connection.GetDatabase().PingAsync();
            return $"{_connection.GetServers()[0].Version}";
        }
        catch (RedisConnectionException failure)
        {
            throw new CommandException($"redis-server cannot be used (package redis-server): {failure.Message}");
        }
    }

    public override Task<SendRequest?> PrepareAsync(Workload workload, string name, int callers, CancellationToken stop)
    {
        var redis = _connection!.GetDatabase();
        SendRequest? send = workload switch
        {
            Workload.Ids => async _ => await redis.StringIncrementAsync(name),
            Workload.Keyed => async _ =>
                (long)await redis.ScriptEvaluateAsync(IncrementWithKeyScript, [name, NewKey()]),
            Workload.Messages => WithoutId(_ => redis.StreamAddAsync(name, "m", Payload)),
            Workload.Locks => WithoutId(caller => LockAndUnlockAsync(redis, $"{name}-{caller}")),
            Workload.Tree => WithoutId(caller => redis.StringSetAsync($"{name}-{caller}", Payload)),
            _ => null,
        };
        return Task.FromResult(send);
    }

    public override MemberResourceUsage GetResourceUsage() => GetCpuUsage([_server!.ProcessId]);

    public override async ValueTask DisposeAsync()
    {
        await (_connection?.DisposeAsync() ?? default);
        if (_server is not null)
        {
            await _server.KillWithDescendantsAsync();
            await _server.DisposeAsync();
        }
    }

    private static async Task LockAndUnlockAsync(IDatabase redis, string key)
    {
        const string releaseScript = "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end";
        await redis.StringSetAsync(key, "holder", LockTtl, When.NotExists);
        await redis.ScriptEvaluateAsync(releaseScript, [key], ["holder"]);
    }
}
