using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.Systems.Olympics.Api;
using Ordo.Systems.Olympics.Clients;
using Ordo.Systems.Olympics.Commands;
using Ordo.Systems.Olympics.Servers;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Systems.Olympics;

/// <summary>Starts a replicated system, kills each server in turn, and measures how long updates pause.</summary>
internal sealed class OlympicsBench : IAsyncDisposable
{
    public const string CommandName = "olympics";

    private const int ClientCount = 4;
    private const int DefaultRoundCount = 3;

    private static readonly string[] ServerCommands = ["dispatcher", "database", "frontend 0", "frontend 1"];
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxRecoveryTime = TimeSpan.FromSeconds(60);

    private readonly TemporaryFolder _folder = new();
    private readonly int _basePort = LocalPorts.FindFreePortRangeStart(
        BackingCluster.ApiPortOffset + ServerCommands.Length
    );
    private readonly Dictionary<string, ChildProcess> _servers = [];

    public static CliCommand CreateCommand()
    {
        var rounds = CliOptions.IntegerOption(
            "--rounds",
            $"How often each server is killed. Default {DefaultRoundCount}.",
            1,
            100
        );
        var command = new CliCommand(
            CommandName,
            "Measure the failover time of Olympics with --replicated.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName}"
        )
        {
            rounds,
        };
        command.SetAction(
            async (parseResult, stop) =>
            {
                await using var bench = new OlympicsBench();
                await bench.RunAsync(
                    parseResult.GetValue(rounds) ?? DefaultRoundCount,
                    parseResult.InvocationConfiguration.Output,
                    stop
                );
                return 0;
            }
        );
        return command;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers.Values)
        {
            await server.KillAsync();
            server.Dispose();
        }

        _folder.Dispose();
    }

    private static async Task AddMedalAsync(OlympicsClient client, CancellationToken stop)
    {
        while (
            !HttpRpcClient.IsSuccessResponse(
                await client.AddMedalAsync("Gaul", "Gold", OlympicsCliOptions.ScoreUpdateSecret, stop)
            )
        )
        {
            await Task.Delay(RetryDelay, stop);
        }
    }

    private async Task RunAsync(long rounds, TextWriter output, CancellationToken stop)
    {
        await Task.WhenAll(ServerCommands.Select(server => StartServerAsync(server, stop)));
        var pauses = ServerCommands.ToDictionary(server => server, _ => new List<double>());
        for (var round = 0; round < rounds; round++)
        {
            foreach (var server in ServerCommands)
            {
                pauses[server].Add((await MeasureFailoverAsync(server, stop)).TotalMilliseconds);
            }
        }

        await output.WriteLineAsync($"Time from the kill until each of {ClientCount} clients has added a medal:");
        foreach (var (server, times) in pauses)
        {
            await output.WriteLineAsync(
                $"{server, -12} median {BenchmarkComparison.Median(times):N0} ms, maximum {times.Max():N0} ms"
            );
        }
    }

    private async Task<TimeSpan> MeasureFailoverAsync(string server, CancellationToken stop)
    {
        var clients = Enumerable
            .Range(0, ClientCount)
            .Select(_ => new OlympicsClient($"127.0.0.1:{_basePort}", _ => { }))
            .ToList();
        try
        {
            await AddMedalsAsync();
            var startedAt = Stopwatch.GetTimestamp();
            await _servers[server].KillAsync();
            await AddMedalsAsync();
            var pause = Stopwatch.GetElapsedTime(startedAt);
            await StartServerAsync(server, stop);
            return pause;
        }
        finally
        {
            await Task.WhenAll(clients.Select(client => client.DisposeAsync().AsTask()));
        }

        Task AddMedalsAsync() =>
            Task.WhenAll(clients.Select(client => AddMedalAsync(client, stop))).WaitAsync(MaxRecoveryTime, stop);
    }

    private async Task StartServerAsync(string server, CancellationToken stop)
    {
        string[] ports =
        [
            "--disp_port",
            $"{_basePort}",
            "--db_port",
            $"{_basePort + 1}",
            "--fes_port",
            $"{_basePort + 2}",
        ];
        _servers.GetValueOrDefault(server)?.Dispose();
        _servers[server] = ChildProcess.Start(
            ["systems", CommandName, .. server.Split(' '), .. ports, "--replicated", "--data", _folder.Path],
            _ => { },
            executable: Repository.SystemsExecutablePath
        );
        await _servers[server].FirstOutputLineTask.WaitAsync(MaxRecoveryTime, stop);
    }
}
