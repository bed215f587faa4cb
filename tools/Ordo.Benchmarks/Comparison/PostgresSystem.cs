using Npgsql;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Comparison;

/// <summary>A PostgreSQL primary, whose commits wait for a flush on any one of its standbys, if it has some.</summary>
/// <remarks>Each batch is one prepared statement with an array of keys.</remarks>
internal sealed class PostgresSystem(string name, int standbys) : ComparedSystem(name)
{
    private const string CreateTables = """
        CREATE TABLE counter AS SELECT 0::bigint AS id;
        CREATE TABLE keys (key text COLLATE "C" PRIMARY KEY, id bigint NOT NULL);
        CREATE TABLE periods AS SELECT 2026 AS year, 0::bigint AS id;
        CREATE TABLE register (
            year int, id bigint, date date NOT NULL, key text COLLATE "C" UNIQUE, created timestamptz NOT NULL,
            PRIMARY KEY (year, id));
        CREATE TABLE messages (id bigserial PRIMARY KEY, data bytea NOT NULL);
        CREATE TABLE locks (name text COLLATE "C" PRIMARY KEY, holder int, expires timestamptz) WITH (fillfactor = 20);
        """;

    private const string Increment = "UPDATE counter SET id = id + $1 RETURNING id";

    /// <summary>A repeated key violates the primary key, which also rolls the counter back.</summary>
    private const string NextIds = """
        WITH next AS (UPDATE counter SET id = id + cardinality($1) RETURNING id),
        stored AS (
            INSERT INTO keys
            SELECT key, id - cardinality($1) + place FROM next, unnest($1) WITH ORDINALITY AS batch (key, place))
        SELECT id FROM next
        """;

    /// <summary>
    /// Like Ordo's register, the table can be read by number and by key. It stores no formatted text.
    /// </summary>
    private const string NextDocumentNumbers = """
        WITH next AS (UPDATE periods SET id = id + cardinality($1) WHERE year = extract(year FROM $2) RETURNING *),
        stored AS (
            INSERT INTO register
            SELECT year, id - cardinality($1) + place, $2, key, now()
            FROM next, unnest($1) WITH ORDINALITY AS batch (key, place))
        SELECT id FROM next
        """;

    private const string Publish = """
        WITH stored AS (INSERT INTO messages (data) SELECT unnest($1) RETURNING id) SELECT array_agg(id) FROM stored
        """;

    private const string Acquire = """
        INSERT INTO locks SELECT unnest($1), pg_backend_pid(), now() + '1 minute'
        ON CONFLICT (name) DO UPDATE SET holder = excluded.holder, expires = excluded.expires
        WHERE locks.holder IS NULL OR locks.expires < now()
        """;

    private const string Release = "UPDATE locks SET holder = NULL WHERE name = ANY($1) AND holder = pg_backend_pid()";

    private static readonly string[] Settings =
    [
        $"--shared_buffers={MemoryMebibytes * 3 / 4}MB",
        "--max_wal_size=32GB",
        "--checkpoint_timeout=15min",
        "--jit=off",
        "--plan_cache_mode=force_generic_plan",
    ];

    private PostgresServer _primary = null!;

    public override bool Supports(Operation operation) => true;

    public override async Task<string> StartAsync(string directory, CancellationToken stop)
    {
        string[] quorum = standbys > 0 ? ["--synchronous_standby_names=ANY 1 (*)"] : [];
        _primary = Own(await PostgresServer.StartForBenchmarkAsync([.. Settings, .. quorum]));
        for (var i = 0; i < standbys; i++)
        {
            Own(await _primary.StartStandbyAsync());
        }

        const string countStandbys = "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'";
        await Eventually.TrueAsync("the standbys of PostgreSQL are connected", async () =>
            await _primary.QueryAsync(countStandbys) == $"{standbys}"
        );
        var connection = await OpenAsync(stop);
        await Own(new NpgsqlCommand(CreateTables, connection)).ExecuteNonQueryAsync(stop);
        return $"{connection.PostgreSqlVersion}";
    }

    public override Task<Execute> ConnectAsync(Workload workload, CancellationToken stop) =>
        Batcher.CreateAsync(workload, maxBatchesInFlight: 2, async () =>
        {
            var connection = await OpenAsync(stop);
            return workload.Operation switch
            {
                Operation.KeyedId when workload.Clients > 1 => keys => NextIdsWithEarlyUnlockAsync(connection, keys),
                Operation.KeyedId => keys => NextIdsAsync(connection, keys.Length, NextIds, [keys]),
                Operation.PlainId => keys => NextIdsAsync(connection, keys.Length, Increment, [keys.Length]),
                Operation.DocumentNumber => keys =>
                    NextIdsAsync(connection, keys.Length, NextDocumentNumbers, [keys, Workload.DocumentDate]),
                Operation.Publish => keys => PublishAsync(connection, keys.Length),
                _ => keys => LockAsync(connection, keys),
            };
        });

    /// <summary>Runs a statement that returns the last of its IDs.</summary>
    private static async Task<long[]?> NextIdsAsync(
        NpgsqlConnection connection,
        int count,
        string statement,
        object[] arguments
    )
    {
        await using var command = CreateCommand(connection, statement, arguments);
        return GetIdsEndingAt((long)(await command.ExecuteScalarAsync())!, count);
    }

    /// <summary>
    /// A transaction keeps the counter's row locked until its commit is flushed, so clients cannot share a flush. This
    /// method commits without waiting. A second transaction in the same round trip then waits for a later record of the
    /// log, which makes the first one durable too.
    /// </summary>
    private static async Task<long[]?> NextIdsWithEarlyUnlockAsync(NpgsqlConnection connection, string[] keys)
    {
        const string nextIdsWithoutFlush = $"{NextIds}, set_config('synchronous_commit', 'off', true)";
        await using var batch = new NpgsqlBatch(connection)
        {
            EnableErrorBarriers = true, // Each command is a transaction of its own.
            BatchCommands =
            {
                new(nextIdsWithoutFlush) { Parameters = { new() { Value = keys } } },
                new("SELECT pg_logical_emit_message(true, '', '')"),
            },
        };
        return GetIdsEndingAt((long)(await batch.ExecuteScalarAsync())!, keys.Length);
    }

    private static async Task<long[]?> PublishAsync(NpgsqlConnection connection, int count)
    {
        await using var command = CreateCommand(connection, Publish, [CreateMessages(count)]);
        return (long[])(await command.ExecuteScalarAsync())!;
    }

    private static async Task<long[]?> LockAsync(NpgsqlConnection connection, string[] names)
    {
        foreach (var statement in (string[])[Acquire, Release])
        {
            await using var command = CreateCommand(connection, statement, [names]);
            Ensure(await command.ExecuteNonQueryAsync() == names.Length, "A lock has another holder.");
        }

        return null;
    }

    private static NpgsqlCommand CreateCommand(NpgsqlConnection connection, string statement, object[] arguments)
    {
        var command = new NpgsqlCommand(statement, connection);
        command.Parameters.AddRange(Array.ConvertAll(arguments, value => new NpgsqlParameter { Value = value }));
        return command;
    }

    private async Task<NpgsqlConnection> OpenAsync(CancellationToken stop)
    {
        const string options = "Pooling=false;Max Auto Prepare=10;Write Buffer Size=65536;Command Timeout=0";
        var connection = Own(new NpgsqlConnection($"{_primary.GetConnectionString()};{options}"));
        await connection.OpenAsync(stop);
        return connection;
    }
}
