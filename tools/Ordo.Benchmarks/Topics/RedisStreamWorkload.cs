using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using StackExchange.Redis;

namespace Ordo.Benchmarks.Topics;

/// <summary>
/// Appends 100-byte messages with XADD to one Redis server that flushes every write (<c>appendfsync always</c>).
/// </summary>
internal sealed class RedisStreamWorkload : IBenchmarkWorkload, IAsyncDisposable
{
    private static readonly byte[] MessagePayload = new byte[100];

    private readonly Process _serverProcess;
    private readonly ConnectionMultiplexer _connection;
    private readonly IDatabase _database;
    private int _runCount;
    private long _messageCount;

    private RedisStreamWorkload(Process server, ConnectionMultiplexer connection)
    {
        _serverProcess = server;
        _connection = connection;
        _database = connection.GetDatabase();
    }

    public int MemberCount => 1;

    /// <summary>Starts a server with its data in the given directory.</summary>
    /// <exception cref="CommandException">Redis is not installed or does not respond.</exception>
    public static async Task<RedisStreamWorkload> StartAsync(string directory)
    {
        var port = ClusterPorts.FindFreeBasePort(1);
        Directory.CreateDirectory(directory);
        try
        {
            var server = Process.Start(
                new ProcessStartInfo(
                    "redis-server",
                    [
                        "--port",
                        $"{port}",
                        "--bind",
                        "127.0.0.1",
                        "--dir",
                        directory,
                        "--appendonly",
                        "yes",
                        "--appendfsync",
                        "always",
                        "--save",
                        "",
                    ]
                )
                {
                    UseShellExecute = false,
                    RedirectStandardOutput = true,
                }
            )!;
            server.OutputDataReceived += static (_, _) => { };
            server.BeginOutputReadLine();
            return new RedisStreamWorkload(
                server,
                await ConnectionMultiplexer.ConnectAsync($"127.0.0.1:{port},connectRetry=20,connectTimeout=1000")
            );
        }
        catch (Exception failure) when (failure is System.ComponentModel.Win32Exception or RedisConnectionException)
        {
            throw new CommandException($"redis-server cannot be used (package redis-server): {failure.Message}");
        }
    }

    public Task<int> FindLeaderIndexAsync(CancellationToken stop) => Task.FromResult(0);

    public void RestartIdNumberingForNewRun()
    {
        _runCount++;
        _messageCount = 0;
    }

    public async ValueTask<long> RequestIdsAsync(int member)
    {
        await _database.StreamAddAsync($"bench-{_runCount}", "m", MessagePayload);
        // The benchmark expects consecutive IDs, but Redis stream IDs are timestamps, so return a local count. As a
        // result, the benchmark cannot detect lost or duplicated Redis messages.
        return Interlocked.Increment(ref _messageCount);
    }

    public MemberResourceUsage GetTotalMemberResourceUsage() =>
        new(null, MemberResourceUsage.SumProcessCpuTime([_serverProcess.Id]), null);

    public async ValueTask DisposeAsync()
    {
        await _connection.DisposeAsync();
        _serverProcess.Kill();
        await _serverProcess.WaitForExitAsync();
        _serverProcess.Dispose();
    }
}
