namespace Ordo.TestSupport;

/// <summary>
/// A temporary PostgreSQL server on a Unix socket. PostgreSQL cannot run as root, so it runs as the user
/// <c>postgres</c> if the tests run as root.
/// </summary>
public sealed class PostgresServer : IAsyncDisposable
{
    private const string UserName = "postgres";

    private readonly TemporaryFolder _folder = new();
    private TestChildProcess? _serverProcess;

    private PostgresServer() { }

    /// <summary>
    /// The directory with the binaries of the newest installed PostgreSQL version, or null if PostgreSQL is not
    /// installed.
    /// </summary>
    public static string? BinDirectory { get; } =
        Directory.Exists("/usr/lib/postgresql")
            ? Directory
                .GetDirectories("/usr/lib/postgresql")
                .Select(version => Path.Combine(version, "bin"))
                .Where(bin => File.Exists(Path.Combine(bin, "postgres")))
                .Max(StringComparer.Ordinal)
            : null;

    /// <summary>Starts a server and waits until it responds. PostgreSQL is a <see cref="Prerequisite"/>.</summary>
    public static async Task<PostgresServer> StartAsync()
    {
        RequireInstallation();
        var server = new PostgresServer();
        try
        {
            await server.InitializeDatabaseAndStartAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns an Npgsql connection string for a database on this server.</summary>
    public string GetConnectionString(string database) =>
        $"Host={_folder.Path};Username={UserName};Database={database}";

    /// <summary>Runs a statement and returns its rows, or the error message if it fails.</summary>
    public async Task<string> QueryAsync(string statement)
    {
        var result = await TestChildProcess.RunAsync(
            _folder.Path,
            Path.Combine(BinDirectory!, "psql"),
            ["-h", _folder.Path, "-U", UserName, "-Atqc", statement, "postgres"]
        );
        return string.Join('\n', result.ExitCode == 0 ? result.OutputLines : result.ErrorLines);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_serverProcess is not null)
        {
            // A graceful shutdown releases the shared memory. Unlike SIGTERM, SIGINT does not wait for pooled
            // connections.
            UnixProcess.Interrupt(_serverProcess.ProcessId);
            await _serverProcess.ExitCodeTask.WaitAsync(Eventually.DefaultTimeout, CancellationToken.None);
            await _serverProcess.DisposeAsync();
        }

        _folder.Dispose();
    }

    /// <summary>Declares PostgreSQL as a <see cref="Prerequisite"/> of the current test.</summary>
    public static void RequireInstallation() =>
        Prerequisite.Require(BinDirectory is not null && File.Exists("/usr/bin/setpriv"), "the package postgresql");

    /// <summary>Returns a command line that runs a command as the user that PostgreSQL runs as.</summary>
    public static string[] WrapAsPostgresUser(params string[] command) =>
        Environment.IsPrivilegedProcess
            ? ["setpriv", "--reuid", UserName, "--regid", UserName, "--clear-groups", .. command]
            : command;

    /// <summary>Makes a directory writable for the user that PostgreSQL runs as.</summary>
    public static async Task GrantAccessAsync(string directory)
    {
        if (Environment.IsPrivilegedProcess)
        {
            (await TestChildProcess.RunAsync("/", "/bin/chown", [UserName, directory])).AssertSuccess();
        }
    }

    private async Task InitializeDatabaseAndStartAsync()
    {
        await GrantAccessAsync(_folder.Path);
        var data = Path.Combine(_folder.Path, "data");
        (
            await TestChildProcess.RunAsync(
                "/",
                "/usr/bin/env",
                WrapAsPostgresUser(
                    Path.Combine(BinDirectory!, "initdb"),
                    "-D",
                    data,
                    "-U",
                    UserName,
                    "-A",
                    "trust",
                    "--no-sync"
                )
            )
        ).AssertSuccess();
        _serverProcess = TestChildProcess.Start(
            "/",
            "/usr/bin/env",
            WrapAsPostgresUser(
                Path.Combine(BinDirectory!, "postgres"),
                "-D",
                data,
                "-k",
                _folder.Path,
                "-c",
                "listen_addresses="
            )
        );
        await Eventually.TrueAsync("PostgreSQL answers", async () =>
            _serverProcess.ExitCodeTask.IsCompleted || await QueryAsync("SELECT 1") == "1"
        );
        Assert.False(_serverProcess.ExitCodeTask.IsCompleted, string.Join(" | ", _serverProcess.ErrorLines));
    }
}
