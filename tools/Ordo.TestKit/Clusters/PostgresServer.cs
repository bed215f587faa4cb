using System.Net;
using System.Net.Sockets;

namespace Ordo.TestKit;

/// <summary>
/// A temporary PostgreSQL server. PostgreSQL cannot run as root, so it runs as the user <c>nobody</c> if this program
/// runs as root.
/// </summary>
public sealed class PostgresServer : IAsyncDisposable
{
    private const string UserName = "postgres";

    /// <summary>The user and group ID. The server trusts every client, so it must not own any real database.</summary>
    private const string Nobody = "65534";

    private static readonly string[] InitDb = ["initdb", "-A", "trust", "--lc-messages=C"];

    private readonly TemporaryFolder _folder;
    private readonly string _host;
    private readonly int _port = TestPortAllocator.AllocateTcp();
    private TestChildProcess? _serverProcess;
    private string[] _settings = [];

    private PostgresServer(TemporaryFolder folder, string? host = null)
    {
        _folder = folder;
        _host = host ?? folder.Path;
    }

    /// <summary>
    /// The directory with the binaries. A complete installation on the <c>PATH</c> is preferred to Debian's newest
    /// version. Null if PostgreSQL is not installed.
    /// </summary>
    public static string? BinDirectory { get; } =
        Prerequisite.FindDirectoryOnPath("initdb") is { } directory && File.Exists(Path.Combine(directory, "psql"))
            ? directory
            : FindDebianBinDirectory();

    /// <summary>The Unix socket on which the server listens.</summary>
    public EndPoint SocketEndPoint => new UnixDomainSocketEndPoint(_folder[$".s.PGSQL.{_port}"]);

    /// <summary>The arguments that connect <c>psql</c> to the server.</summary>
    public IReadOnlyList<string> PsqlArguments => ["-h", _host, "-p", $"{_port}", "-U", UserName, "-d", "postgres"];

    /// <summary>
    /// Starts a server that listens on a Unix socket and never flushes. PostgreSQL is a <see cref="Prerequisite"/>.
    /// </summary>
    public static Task<PostgresServer> StartAsync()
    {
        RequireInstallation();
        return new PostgresServer(new TemporaryFolder()).InitializeAsync(
            InitDb,
            ["--listen_addresses=", "--fsync=off"]
        );
    }

    /// <summary>Starts a server that listens on a TCP port and has the durable default settings.</summary>
    /// <remarks>Its data is always in /var/tmp, which is on a disk and accessible to every user.</remarks>
    public static Task<PostgresServer> StartForBenchmarkAsync(params string[] settings)
    {
        RequireInstallation();
        var server = new PostgresServer(new TemporaryFolder("/var/tmp"), "127.0.0.1");
        return server.InitializeAsync(InitDb, [$"--listen_addresses={server._host}", .. settings]);
    }

    /// <summary>Starts a streaming standby of a server from <see cref="StartForBenchmarkAsync"/>.</summary>
    public Task<PostgresServer> StartStandbyAsync()
    {
        string[] copy = ["pg_basebackup", "-h", _host, "-p", $"{_port}", "--write-recovery-conf", "--checkpoint=fast"];
        return new PostgresServer(new TemporaryFolder("/var/tmp"), _host).InitializeAsync(copy, _settings);
    }

    /// <summary>Returns an Npgsql connection string for a database on this server.</summary>
    public string GetConnectionString(string database = "postgres") =>
        $"Host={_host};Port={_port};Username={UserName};Database={database}";

    /// <summary>Runs a statement and returns its rows, or the error message if it fails.</summary>
    public async Task<string> QueryAsync(string statement)
    {
        var result = await TestChildProcess.RunAsync(
            _folder.Path,
            Path.Combine(BinDirectory!, "psql"),
            [.. PsqlArguments, "-Atqc", statement]
        );
        return string.Join('\n', result.ExitCode == 0 ? result.OutputLines : result.ErrorLines);
    }

    /// <summary>Kills all processes of the server, starts it again, and waits for the end of its recovery.</summary>
    public async Task KillAndRestartAsync()
    {
        // The server refuses to start while any old process uses its shared memory, so none may be forked now.
        var server = _serverProcess!;
        server.ThrowIfExited();
        server.Send(Signal.Stop);
        var descendants = UnixProcess.GetDescendantProcessIds(server.ProcessId);
        await server.KillWithDescendantsAsync();
        await server.DisposeAsync();
        await Eventually.TrueAsync("PostgreSQL has exited", () => descendants.All(UnixProcess.HasExited));
        await StartServerAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_serverProcess is not null)
        {
            // SIGQUIT releases the shared memory, and waits neither for clients nor for a checkpoint.
            _serverProcess.Send(Signal.Quit);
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
            ? ["setpriv", "--reuid", Nobody, "--regid", Nobody, "--clear-groups", "--pdeathsig=keep", .. command]
            : command;

    /// <summary>Makes a directory writable for the user that PostgreSQL runs as.</summary>
    public static async Task GrantAccessAsync(string directory)
    {
        if (Environment.IsPrivilegedProcess)
        {
            await TestChildProcess.RunCheckedAsync("chown", Nobody, directory);
        }
    }

    private static string? FindDebianBinDirectory() =>
        Directory.Exists("/usr/lib/postgresql")
            ? Directory
                .GetDirectories("/usr/lib/postgresql")
                .Select(version => Path.Combine(version, "bin"))
                .Where(bin => File.Exists(Path.Combine(bin, "postgres")))
                .Max(StringComparer.Ordinal)
            : null;

    /// <summary>
    /// Starts a program of PostgreSQL that Ctrl+C does not reach. If this process dies, the program gets SIGQUIT, which
    /// lets it release its shared memory.
    /// </summary>
    private TestChildProcess StartProgram(string name, params string[] arguments)
    {
        string[] program = [Path.Combine(BinDirectory!, name), "-D", _folder["data"], .. arguments];
        var command = WrapAsPostgresUser(UnixProcess.WithParentDeathSignal("QUIT", program));
        return TestChildProcess.StartInNewProcessGroup("/", command[0], command[1..]);
    }

    private Task<string> StartServerAsync()
    {
        _serverProcess = StartProgram(
            "postgres",
            ["-k", _folder.Path, "-p", $"{_port}", "--logging_collector=off", .. _settings]
        );
        return _serverProcess.WaitForErrorLineAsync(line => line.Contains("ready to accept", StringComparison.Ordinal));
    }

    /// <param name="createData">The command that creates the data directory.</param>
    private async Task<PostgresServer> InitializeAsync(string[] createData, string[] settings)
    {
        try
        {
            await GrantAccessAsync(_folder.Path);
            await using var program = StartProgram(createData[0], ["-U", UserName, "--no-sync", .. createData[1..]]);
            (await program.WaitForResultAsync()).AssertSuccess();
            _settings = settings;
            await StartServerAsync();
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }
}
