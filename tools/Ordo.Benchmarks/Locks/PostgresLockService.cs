using System.Diagnostics;
using Medallion.Threading.Postgres;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Locks;

/// <summary>Uses DistributedLock.Postgres with its default options, on one temporary PostgreSQL server.</summary>
/// <remarks>The library takes advisory locks, which PostgreSQL neither writes to disk nor replicates.</remarks>
internal sealed class PostgresLockService(Process supervisor, string connectionString) : ILockService, IAsyncDisposable
{
    /// <summary>
    /// Starts a server and prints a line. When standard input closes, it stops the server and deletes its data.
    /// </summary>
    private const string SupervisorShellScript = """
        trap '' INT TERM HUP # Only the benchmark process handles these signals.
        PATH="$PATH:$(pg_config --bindir)"
        data=$(mktemp -d) || exit
        if initdb -D "$data" --no-sync --auth trust --username bench > /dev/null &&
            pg_ctl start -D "$data" --silent --log "$data/log" -o "-h 127.0.0.1 -p $1 -N $2 -k $data"
        then
            echo ready
            read -r _
            pg_ctl stop -D "$data" --silent --mode immediate
        fi
        rm -rf "$data"
        """;

    public string Name => "postgres";

    /// <summary>Starts a server with enough connections that no caller has to wait for one.</summary>
    /// <exception cref="CommandException">The server did not start.</exception>
    public static async Task<PostgresLockService> StartAsync(int callers)
    {
        var port = ClusterPorts.FindFreeBasePort(1);
        var connections = Math.Max(100, 2 * callers);
        var supervisor = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", SupervisorShellScript, "sh", $"{port}", $"{connections}"])
            {
                UseShellExecute = false,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                UserName = Environment.IsPrivilegedProcess ? "nobody" : "", // PostgreSQL does not run as root.
                WorkingDirectory = "/",
            }
        )!;
        var service = new PostgresLockService(
            supervisor,
            $"Host=127.0.0.1;Port={port};Username=bench;Database=postgres;Maximum Pool Size={connections}"
        );
        if (await supervisor.StandardOutput.ReadLineAsync() is null)
        {
            await service.DisposeAsync();
            throw new CommandException("PostgreSQL did not start. Check that initdb and pg_ctl are installed.");
        }

        return service;
    }

    public Task<AcquireLock> PrepareCallerAsync(int caller, string lockName)
    {
        var key = new PostgresAdvisoryLockKey(lockName, allowHashing: true);
        var handle = new PostgresDistributedLock(key, connectionString);
        return Task.FromResult<AcquireLock>(async () => await handle.AcquireAsync());
    }

    public async ValueTask DisposeAsync()
    {
        supervisor.StandardInput.Close();
        await supervisor.WaitForExitAsync();
        supervisor.Dispose();
    }
}
