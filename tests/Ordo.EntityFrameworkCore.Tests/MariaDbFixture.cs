namespace Ordo.EntityFrameworkCore.Tests;

/// <summary>Starts one MariaDB server for a test class, when its first test needs it.</summary>
public sealed class MariaDbFixture : IDatabaseFixture
{
    private const string ServerPath = "/usr/sbin/mariadbd";

    private static readonly MariaDbServerVersion OldestVersion = new(new Version(10, 11, 0));

    private readonly TemporaryFolder _folder = new();
    private TestChildProcess? _server;
    private int _port;

    public async Task StartAsync()
    {
        Prerequisite.Require(File.Exists(ServerPath), "the package mariadb-server-core");
        _server ??= await StartProcessAsync();
        await _server.WaitForErrorLineAsync(line => line.Contains("ready for connections", StringComparison.Ordinal));
    }

    public string GetConnectionString(string database) =>
        $"Server=127.0.0.1;Port={_port};User ID=test;SslMode=None;Database={database}";

    public DbContextOptionsBuilder UseProvider(DbContextOptionsBuilder options, string connectionString) =>
        options.UseMySql(connectionString, OldestVersion);

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await _server.DisposeAsync();
        }

        _folder.Dispose();
    }

    /// <summary>The server trusts every client, so it runs as the same unprivileged user as PostgreSQL.</summary>
    private async Task<TestChildProcess> StartProcessAsync()
    {
        await PostgresServer.GrantAccessAsync(_folder.Path);
        _port = TestPortAllocator.AllocateTcp();
        var command = PostgresServer.WrapAsPostgresUser(
            ServerPath,
            "--no-defaults",
            $"--datadir={_folder.Path}",
            $"--tmpdir={_folder.Path}",
            $"--secure-file-priv={_folder.Path}",
            $"--socket={_folder["socket"]}",
            "--bind-address=127.0.0.1",
            $"--port={_port}",
            "--skip-grant-tables",
            "--max-connections=1000", // Each test leaves a connection pool behind.
            "--innodb-log-file-size=8M",
            "--innodb-flush-log-at-trx-commit=0",
            "--sql-mode=ANSI_QUOTES,STRICT_TRANS_TABLES" // The tests use the same SQL for every database.
        );
        return TestChildProcess.Start("/", command[0], command[1..]);
    }
}
