using System.Diagnostics;
using System.Net;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems.Labs.Transfer;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Systems.Transfer;

/// <summary>Compares stop-and-wait with windows. Each time includes the server's flush of the file.</summary>
internal static class TransferBench
{
    public const string CommandName = "transfer";

    private static readonly int[] Windows = [1, 8, 64];

    public static CliCommand CreateCommand()
    {
        var rounds = CliOptions.IntegerOption("--rounds", "The number of rounds. Default 5.", 1, 100);
        var size = CliOptions.IntegerOption("--size", "The file size in kB. Default 10000.", 25, 1_000_000);
        var command = new CliCommand(
            CommandName,
            "Measures file transfer over UDP.",
            $"{BenchmarkCommands.CommandLinePrefix} transfer"
        )
        {
            rounds,
            size,
        };
        command.SetAction(
            async (parsed, _) =>
            {
                using var signals = new ShutdownSignals();
                var fileSize = (int)(parsed.GetValue(size) ?? 10_000) * 1000;
                await RunAsync((int)(parsed.GetValue(rounds) ?? 5), fileSize, signals.ShutdownToken);
                return 0;
            }
        );
        return command;
    }

    private static async Task RunAsync(int roundCount, int fileSize, CancellationToken stop)
    {
        // Each loss costs stop-and-wait half a second, so the lossy network gets a smaller file.
        Workload[] workloads =
        [
            .. Windows.Select(window => new Workload(LossPercent: 0, fileSize, window)),
            .. Windows.Select(window => new Workload(LossPercent: 1, fileSize / 25, window)),
        ];
        var rates = workloads.ToDictionary(workload => workload, _ => new List<double>());

        using var folder = new TemporaryFolder();
        var address = new IPEndPoint(IPAddress.Loopback, LocalPorts.FindFreePortRangeStart(1));
        using var server = ChildProcess.Start(
            ["systems", "transfer", "server", $"{address.Port}", "--data", folder.Path],
            _ => { },
            captureStandardError: true,
            executable: Repository.SystemsExecutablePath
        );
        try
        {
            await server.FirstOutputLineTask.WaitAsync(stop);
            for (var round = 1; round <= roundCount; round++)
            {
                foreach (var workload in workloads)
                {
                    rates[workload].Add(await MeasureAsync(workload, address, folder, (ulong)round, stop));
                }
            }
        }
        finally
        {
            await server.StopAsync();
        }

        var table = new TextTable("loss", "file (kB)", "window", "median MB/s");
        foreach (var workload in workloads)
        {
            var median = BenchmarkComparison.Median(rates[workload]);
            table.AddRow(
                $"{workload.LossPercent}%",
                $"{workload.FileSize / 1000}",
                $"{workload.Window}",
                $"{median:F2}"
            );
        }

        table.WriteToConsole();
    }

    /// <summary>Sends and verifies one file, and returns the rate in MB/s.</summary>
    private static async Task<double> MeasureAsync(
        Workload workload,
        IPEndPoint server,
        TemporaryFolder folder,
        ulong seed,
        CancellationToken stop
    )
    {
        var name = $"{Guid.NewGuid():N}";
        var content = new byte[workload.FileSize];
        Random.Shared.NextBytes(content);
        using var file = new MemoryStream(content);
        var random = new SeededRandom(seed);
        await using var relay = new LossyRelay(port: 0, server, _ =>
            random.Next(100) < workload.LossPercent ? Delivery.Lost : Delivery.Normal
        );
        var destination = workload.LossPercent > 0 ? relay.Address : server;
        var client = new TransferClient(destination, workload.Window, _ => { }, TimeProvider.System);

        var startedAt = Stopwatch.GetTimestamp();
        var isAcknowledged = await client.SendAsync(file, name, stop);
        var elapsed = Stopwatch.GetElapsedTime(startedAt);

        var stored = isAcknowledged ? await File.ReadAllBytesAsync(folder[name], stop) : [];
        if (!stored.SequenceEqual(content))
        {
            throw new CommandException($"The file did not arrive intact: {workload}.");
        }

        File.Delete(folder[name]);
        return content.Length / elapsed.TotalMicroseconds;
    }

    private sealed record Workload(int LossPercent, int FileSize, int Window);
}
