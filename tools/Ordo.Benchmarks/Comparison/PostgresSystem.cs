using Npgsql;
using Ordo.Cli.Bench;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>One PostgreSQL server without replication, with prepared statements and synchronous commits.</summary>
internal sealed class PostgresSystem() : ComparedSystem("postgresql")
{
    /// <summary>Updates of one row run one at a time, so more connections would only contend for its lock.</summary>
    private const int CounterConnections = 2;

    /// <summary>Writes to different rows can share a flush, so they gain from more connections.</summary>
    private const int OtherConnections = 32;

    private PostgresServer? _server;
    private NpgsqlDataSource? _counterPool;
    private NpgsqlDataSource? _otherPool;

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        _server = await PostgresServer.StartForBenchmarkAsync(maxConnections: 100);
        _counterPool = CreatePool(CounterConnections);
        _otherPool = CreatePool(OtherConnections);
        await using var connection = await _otherPool.OpenConnectionAsync(stop);
        return $"{connection.PostgreSqlVersion}";
    }

    public override async Task<SendRequest?> PrepareAsync(
        Workload workload,
        string name,
        int callers,
        CancellationToken stop
    )
    {
        const string createTables = """
            DROP TABLE IF EXISTS counter, keys, messages, nodes;
            CREATE TABLE counter AS SELECT 0::bigint AS id;
            CREATE TABLE keys (key text PRIMARY KEY, id bigint);
            CREATE TABLE messages (id bigserial PRIMARY KEY, data bytea);
            CREATE TABLE nodes (id int PRIMARY KEY, data bytea);
            """;
        const string increment = "UPDATE counter SET id = id + 1 RETURNING id";
        const string incrementWithKey =
            $"WITH next AS ({increment}) INSERT INTO keys SELECT $1, id FROM next RETURNING id";
        const string append = "INSERT INTO messages (data) VALUES ($1) RETURNING id";
        const string overwrite = "INSERT INTO nodes VALUES ($1, $2) ON CONFLICT (id) DO UPDATE SET data = $2";

        await ExecuteAsync(_otherPool!, createTables);
        return workload switch
        {
            Workload.Ids => _ => ExecuteAsync(_counterPool!, increment),
            Workload.Keyed => _ => ExecuteAsync(_counterPool!, incrementWithKey, NewKey()),
            Workload.Messages => _ => ExecuteAsync(_otherPool!, append, Payload),
            Workload.Tree => caller => ExecuteAsync(_otherPool!, overwrite, caller, Payload),
            _ => null, // Advisory locks are not durable. The command compare-locks measures them.
        };
    }

    /// <summary>The usage is unknown, because each connection has a process of its own.</summary>
    public override MemberResourceUsage GetResourceUsage() => default;

    public override async ValueTask DisposeAsync()
    {
        await (_counterPool?.DisposeAsync() ?? default);
        await (_otherPool?.DisposeAsync() ?? default);
        await (_server?.DisposeAsync() ?? default);
    }

    private static async ValueTask<long?> ExecuteAsync(NpgsqlDataSource pool, string sql, params object[] arguments)
    {
        await using var command = pool.CreateCommand(sql);
        foreach (var argument in arguments)
        {
            command.Parameters.AddWithValue(argument);
        }

        return (long?)await command.ExecuteScalarAsync();
    }

    private NpgsqlDataSource CreatePool(int size) =>
        NpgsqlDataSource.Create(
            $"{_server!.GetConnectionString()};Maximum Pool Size={size};"
                + "Max Auto Prepare=20;No Reset On Close=true;Timeout=60"
        );
}
