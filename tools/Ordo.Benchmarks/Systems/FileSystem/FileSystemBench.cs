using System.Diagnostics;
using System.Text;
using System.Threading.Channels;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.Systems.FileSystem;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Systems.FileSystem;

/// <summary>Measures how long the next command takes after the leader of <c>ordo systems files</c> is killed.</summary>
internal sealed class FileSystemBench(int firstPort, string dataDirectory)
{
    public const string CommandName = "files";

    private const int ServerCount = 3;
    private const int PortsPerServer = 3;
    private const string NewLeaderLinePrefix = "FOLLOWER: New leader is ";

    private static readonly TimeSpan LeaderReportTimeout = TimeSpan.FromSeconds(30);

    private readonly string _configPath = Path.Combine(dataDirectory, "servers.config");
    private readonly ChildProcess?[] _serverProcesses = new ChildProcess?[ServerCount];

    /// <summary>One channel per server. It holds the ID of the leader that the server reported most recently.</summary>
    private readonly Channel<int>[] _leaderReportChannels =
    [
        .. Enumerable
            .Range(0, ServerCount)
            .Select(_ =>
                Channel.CreateBounded<int>(
                    new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest }
                )
            ),
    ];

    public static CliCommand CreateCommand()
    {
        var rounds = CliOptions.IntegerOption("--rounds", "How often the leader is killed. Default 21.", 1, 1000);
        var command = new CliCommand(
            CommandName,
            "Kills the leader of three file servers with SIGKILL, and measures the time until the next "
                + "command succeeds.",
            "dotnet run -c Release --project tools/Ordo.Benchmarks -- files --rounds 5"
        )
        {
            rounds,
        };
        command.SetAction(parsed =>
            BenchCommand.RunUntilDoneOrInterruptedAsync(async stop =>
            {
                using var directory = TemporaryDirectory.Create(parent: null, requireDisk: true);
                var port = LocalPorts.FindFreePortRangeStart(ServerCount * PortsPerServer);
                var bench = new FileSystemBench(port, directory.Path);
                var times = await bench.MeasureFailoverTimesAsync((int)(parsed.GetValue(rounds) ?? 21), stop);
                Console.Out.WriteLine(
                    $"{times.Count} failovers: median {BenchmarkComparison.Median(times):F0} ms, "
                        + $"maximum {times.Max():F0} ms. No change was lost or duplicated."
                );
            })
        );
        return command;
    }

    /// <summary>Returns the milliseconds from each kill to the response to the next command.</summary>
    private async Task<List<double>> MeasureFailoverTimesAsync(int rounds, CancellationToken stop)
    {
        var all = Enumerable.Range(0, ServerCount).ToList();
        var config = all.Select(server =>
            $"{server} 127.0.0.1 {GetPort(server, 0)} {GetPort(server, 1)} {GetPort(server, 2)}"
        );
        await File.WriteAllLinesAsync(_configPath, config, stop);
        try
        {
            all.ForEach(StartServer);
            var leader = (await Task.WhenAll(all.Select(server => WaitForReportedLeaderIdAsync(server, stop))))[0];
            await SendCommandAndVerifyReplyAsync(leader, "create log", "CREATED", stop);
            var contents = new StringBuilder();
            List<double> times = [];
            for (var round = 0; round < rounds; round++)
            {
                var survivor = (leader + 1 + (round % 2)) % ServerCount;
                var killedAt = Stopwatch.GetTimestamp();
                await _serverProcesses[leader]!.KillAsync();
                await SendCommandAndVerifyReplyAsync(survivor, $"append log {round}", "WROTE", stop);
                times.Add(Stopwatch.GetElapsedTime(killedAt).TotalMilliseconds);

                var killed = leader;
                StartServer(killed);
                leader = await WaitForReportedLeaderIdAsync(killed, stop);
                contents.Append($"{round}\n");
                await SendCommandAndVerifyReplyAsync(killed, "read log", $"'log':\n{contents}", stop);
            }

            return times;
        }
        finally
        {
            foreach (var server in _serverProcesses.OfType<ChildProcess>())
            {
                await server.StopAsync();
                server.Dispose();
            }
        }
    }

    private int GetPort(int server, int offset) => firstPort + (server * PortsPerServer) + offset;

    private void StartServer(int server)
    {
        _serverProcesses[server]?.Dispose();
        _leaderReportChannels[server].Reader.TryRead(out _);
        _serverProcesses[server] = ChildProcess.Start(
            ["systems", "files", "server", $"{server}", _configPath, "--data", dataDirectory],
            OnOutput,
            executable: Repository.SystemsExecutablePath
        );

        void OnOutput(string line)
        {
            if (line.StartsWith(NewLeaderLinePrefix, StringComparison.Ordinal))
            {
                _leaderReportChannels[server].Writer.TryWrite(int.Parse(line.AsSpan(NewLeaderLinePrefix.Length)));
            }
        }
    }

    private Task<int> WaitForReportedLeaderIdAsync(int server, CancellationToken stop) =>
        _leaderReportChannels[server].Reader.ReadAsync(stop).AsTask().WaitAsync(LeaderReportTimeout, stop);

    private async Task SendCommandAndVerifyReplyAsync(
        int server,
        string command,
        string expected,
        CancellationToken stop
    )
    {
        var address = new HostAndPort("127.0.0.1", GetPort(server, 2));
        var response = await FilesClient.SendCommandAsync(address, command).WaitAsync(stop);
        var isExpected = command.StartsWith("read", StringComparison.Ordinal)
            ? response.EndsWith(expected, StringComparison.Ordinal)
            : response.Contains(expected, StringComparison.Ordinal);
        if (!isExpected)
        {
            throw new CommandException($"Server {server} answered '{command}' with: {response.Trim()}");
        }
    }
}
