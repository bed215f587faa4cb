using System.Diagnostics;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Chord.Protocol;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Systems.Chord;

/// <summary>Measures the document's ring of six processes through one connection to its first node.</summary>
internal static class ChordBench
{
    public const string CommandName = "chord";

    private const int NodeCount = 6;
    private const int KeyCount = 1000;

    private static readonly int[] CallerCounts = [1, 64];
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);

    public static CliCommand CreateCommand()
    {
        var rounds = CliOptions.IntegerOption("--rounds", "The number of measured rounds. Default 5.", 1, 100);
        var seconds = CliOptions.SecondsOption("--seconds", "The duration of each round. Default 1.", 0.1, 60);
        var command = new CliCommand(
            CommandName,
            "Measures the median rates of find and save in a Chord ring.",
            "dotnet run -c Release --project tools/Ordo.Benchmarks -- chord"
        )
        {
            rounds,
            seconds,
        };
        command.SetAction(
            (parsed, stop) =>
                RunAsync((int)(parsed.GetValue(rounds) ?? 5), parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(1), stop)
        );
        return command;
    }

    private static async Task RunAsync(int rounds, TimeSpan duration, CancellationToken stop)
    {
        var directory = Directory.CreateTempSubdirectory("ordo-chord-");
        var basePort = LocalPorts.FindFreePortRangeStart(NodeCount + 1);
        List<ChildProcess> servers = [];
        try
        {
            await StartServerAsync("registry", $"{basePort}", "5", "--data", directory.FullName);
            for (var node = 1; node <= NodeCount; node++)
            {
                await StartServerAsync("server", $"{basePort}", $"{basePort + node}");
            }

            using var client = new DocumentProtocolClient(new HostAndPort("127.0.0.1", basePort + 1), CallTimeout);
            await MeasureRingAsync(client, rounds, duration, stop);
        }
        finally
        {
            await Task.WhenAll(servers.Select(server => server.StopAsync()));
            servers.ForEach(server => server.Dispose());
            directory.Delete(recursive: true);
        }

        async Task StartServerAsync(params string[] arguments)
        {
            servers.Add(
                ChildProcess.Start(["systems", CommandName, .. arguments], executable: Repository.SystemsExecutablePath)
            );
            await servers[^1].FirstOutputLineTask.WaitAsync(stop);
        }
    }

    private static async Task MeasureRingAsync(
        DocumentProtocolClient client,
        int rounds,
        TimeSpan duration,
        CancellationToken stop
    )
    {
        await Parallel.ForAsync(0, KeyCount, stop, async (key, token) =>
            await client.SaveAsync($"key {key}", "a text", token)
        );
        var table = new TextTable("operation", "callers", "median per second");
        await AddRowsAsync("find", async () =>
            (await client.FindAsync($"key {Random.Shared.Next(KeyCount)}", stop)).State
        );
        await AddRowsAsync("save", async () => (await client.SaveAsync($"{Guid.NewGuid()}", "a text", stop)).State);
        table.WriteToConsole();

        async Task AddRowsAsync(string operation, Func<Task<bool>> call)
        {
            // An unmeasured run warms up the servers.
            await MeasureRateAsync(CallerCounts[^1], duration * 3, call);
            foreach (var callers in CallerCounts)
            {
                List<double> rates = [];
                while (rates.Count < rounds)
                {
                    rates.Add(await MeasureRateAsync(callers, duration, call));
                }

                table.AddRow(operation, $"{callers}", $"{BenchmarkComparison.Median(rates):F0}");
            }
        }
    }

    private static async Task<double> MeasureRateAsync(int callers, TimeSpan duration, Func<Task<bool>> call)
    {
        var stopwatch = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => CountCallsAsync()));
        return counts.Sum() / stopwatch.Elapsed.TotalSeconds;

        async Task<int> CountCallsAsync()
        {
            var count = 0;
            while (stopwatch.Elapsed < duration)
            {
                if (!await call())
                {
                    throw new CommandException("The ring did not find a saved key, or did not save a new key.");
                }

                count++;
            }

            return count;
        }
    }
}
