using Ordo.Cli.Bench;
using Ordo.CommandLine;
using Ordo.TestKit;
using StackExchange.Redis;

namespace Ordo.Benchmarks.Comparison;

/// <summary>One Redis server without replication that flushes every write, and pipelined connections.</summary>
internal sealed class RedisSystem() : ComparedSystem("redis")
{
    private const string UserName = "application";
    private const string IncrementWithKeyScript = """
        local id = redis.call('GET', KEYS[2])
        if not id then
            id = redis.call('INCR', KEYS[1])
            redis.call('SET', KEYS[2], id, 'EX', 604800)
        end
        return id
        """;

    private static readonly TimeSpan LockTtl = TimeSpan.FromMinutes(1);

    private readonly ConfigurationOptions _options = new()
    {
        AbortOnConnectFail = false,
        AllowAdmin = true,
        AsyncTimeout = 60_000,
    };
    private readonly List<ConnectionMultiplexer> _independentClients = [];
    private TestChildProcess? _server;
    private ConnectionMultiplexer? _connection;
    private int _port;

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        Prerequisite.RequirePrograms("redis-server");
        _port = TestPortAllocator.AllocateTcp();
        _options.EndPoints.Add("127.0.0.1", _port);
        var access = IsSecured ? Secure(await TlsFiles.CreateAsync(directory)) : ["--port", $"{_port}"];
        string[] durability = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""];
        string[] arguments = [.. access, "--bind", "127.0.0.1", "--logfile", "log", .. durability];
        _server = TestChildProcess.Start(directory, "redis-server", arguments);
        try
        {
            _connection = await ConnectionMultiplexer.ConnectAsync(_options);
            await _connection.GetDatabase().PingAsync();
            return $"{_connection.GetServers()[0].Version}";
        }
        catch (RedisConnectionException failure)
        {
            throw new CommandException($"redis-server cannot be used (package redis-server): {failure.Message}");
        }
    }

    public override async Task<SendRequest?> PrepareAsync(
        Workload workload,
        string name,
        int callers,
        CancellationToken stop
    )
    {
        var redis = _connection!.GetDatabase();
        return workload switch
        {
            Workload.Ids => async _ => await redis.StringIncrementAsync(name),
            Workload.Keyed or Workload.Secured => _ => IncrementWithKeyAsync(redis, name),
            Workload.Clients => await PrepareClientsAsync(name, callers),
            Workload.Messages => WithoutId(_ => redis.StreamAddAsync(name, "m", Payload)),
            Workload.Locks => WithoutId(caller => LockAndUnlockAsync(redis, $"{name}-{caller}")),
            Workload.Tree => WithoutId(caller => redis.StringSetAsync($"{name}-{caller}", Payload)),
            _ => null,
        };
    }

    public override Task<LoadTool?> PrepareToolAsync(Workload workload, string name, CancellationToken stop) =>
        Task.FromResult<LoadTool?>(workload == Workload.Http ? new RedisBenchmark(_port, name) : null);

    public override Task CleanUpAsync(Workload workload, string name, CancellationToken stop) =>
        _connection!.GetServers()[0].FlushDatabaseAsync();

    public override MemberResourceUsage GetResourceUsage() => GetCpuUsage([_server!.ProcessId]);

    public override async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_independentClients.Select(client => client.DisposeAsync().AsTask()));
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

    private static async ValueTask<long?> IncrementWithKeyAsync(IDatabase redis, string name) =>
        (long)await redis.ScriptEvaluateAsync(IncrementWithKeyScript, [name, NewKey()]);

    private async Task<SendRequest> PrepareClientsAsync(string name, int callers)
    {
        while (_independentClients.Count < callers)
        {
            _independentClients.Add(await ConnectionMultiplexer.ConnectAsync(_options));
        }

        var databases = _independentClients.ConvertAll(client => client.GetDatabase());
        await Task.WhenAll(databases.Select(redis => IncrementWithKeyAsync(redis, "warm-up").AsTask()));
        return caller => IncrementWithKeyAsync(databases[caller], name);
    }

    /// <summary>Configures the client for TLS and a user, and returns the matching arguments of the server.</summary>
    private string[] Secure(TlsFiles tls)
    {
        _options.Ssl = true;
        _options.TrustIssuer(tls.Ca);
        _options.User = UserName;
        _options.Password = NewKey();
        string[] ports = ["--port", "0", "--tls-port", $"{_port}", "--tls-auth-clients", "no"];
        string[] files = ["--tls-cert-file", tls.Certificate, "--tls-key-file", tls.Key];
        string[] user = ["--user", UserName, "on", $">{_options.Password}", "~*", "&*", "+@all", "-@admin"];
        return [.. ports, .. files, .. user, "--user", "default", "off"];
    }
}
