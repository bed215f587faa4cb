using System.Diagnostics;
using Ordo.Cli.Local;
using Ordo.CommandLine;

namespace Ordo.Benchmarks;

/// <summary>One temporary PostgreSQL server with its default settings.</summary>
/// <remarks>Its data is always in /var/tmp, because it may have to run as another user.</remarks>
internal sealed class PostgresServer(Process supervisor, int port) : IAsyncDisposable
{
    /// <summary>
    /// Starts a server and prints a line. When standard input closes, it stops the server and deletes its data.
    /// </summary>
    private const string SupervisorShellScript = """
        trap '' INT TERM HUP # Only the benchmark process handles these signals.
        PATH="$PATH:$(pg_config --bindir)"
        data=$(mktemp -d -p /var/tmp) || exit
        if initdb -D "$data" --no-sync --auth trust --username bench > /dev/null &&
            pg_ctl start -D "$data" --silent --log "$data/log" -o "-h 127.0.0.1 -p $1 -N $2 -k $data"
        then
            echo ready
            read -r _
            pg_ctl stop -D "$data" --silent --mode immediate
        fi
        rm -rf "$data"
        """;

    public string ConnectionString => $"Host=127.0.0.1;Port={port};Username=bench;Database=postgres";

    /// <exception cref="CommandException">The server did not start.</exception>
    public static async Task<PostgresServer> StartAsync(int maxConnections)
    {
        var port = ClusterPorts.FindFreeBasePort(1);
        var supervisor = Process.Start(
            new ProcessStartInfo("/bin/sh", ["-c", SupervisorShellScript, "sh", $"{port}", $"{maxConnections}"])
            {
                UseShellExecute = false,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                UserName = Environment.IsPrivilegedProcess ? "nobody" : "", // PostgreSQL does not run as root.
                WorkingDirectory = "/",
            }
        )!;
        var server = new PostgresServer(supervisor, port);
        if (await supervisor.StandardOutput.ReadLineAsync() is null)
        {
            await server.DisposeAsync();
            throw new CommandException("PostgreSQL did not start. Check that initdb and pg_ctl are installed.");
        }

        return server;
    }

    public async ValueTask DisposeAsync()
    {
        supervisor.StandardInput.Close();
        await supervisor.WaitForExitAsync();
        supervisor.Dispose();
    }
}
