using System.CommandLine;
using Ordo.CommandLine;

namespace Ordo.Transfer.Benchmarks;

/// <summary>Measures file transfer throughput over loopback and over simulated networks with loss and delay.</summary>
internal static class BenchCommand
{
    private const double Million = 1e6;

    public static CliCommand Create()
    {
        var size = CliOptions.IntegerOption(
            "--size",
            "File size for the loopback benchmark, in MB. Default 1000.",
            1,
            100_000
        );
        var networkFileSize = CliOptions.IntegerOption(
            "--network-file-size",
            "File size for the simulated networks, in MB. Default 20.",
            1,
            10_000
        );
        var timeLimit = CliOptions.SecondsOption(
            "--time-limit",
            "Time limit for a stop-and-wait or TFTP transfer. Partial transfers still yield a rate. Default 20.",
            1,
            3_600
        );
        var peer = new Option<bool>("--tftp") { Description = "Also measure tftp-hpa on the simulated networks." };
        var directory = new Option<string?>("--dir")
        {
            Description = "Parent directory for temporary files. Default: the system's temporary directory.",
            HelpName = "DIR",
        };
        var chart = new Option<string?>("--chart")
        {
            Description = "Write an SVG chart of the simulated network results to this file.",
            HelpName = "FILE",
        };
        var only = new Option<string?>("--only")
        {
            Description = "Run only one benchmark: loopback, networks or fairness.",
            HelpName = "PART",
        };
        only.AcceptOnlyFromAmong("loopback", "networks", "fairness");
        var command = new CliCommand(
            "bench",
            "Measure transfer throughput over loopback and over networks with up to 20% loss and 100 ms round trips. "
                + "Also measure how fairly two transfers share a bottleneck.",
            "dotnet run -c Release --project tools/Ordo.Transfer.Benchmarks --",
            "dotnet run -c Release --project tools/Ordo.Transfer.Benchmarks -- --tftp --only networks"
        )
        {
            size,
            networkFileSize,
            timeLimit,
            peer,
            directory,
            chart,
            only,
        };
        command.SetAction(parseResult => RunInTempFolder(parseResult.GetValue(directory), bench =>
            {
                var part = parseResult.GetValue(only);
                if (part is null or "loopback")
                {
                    bench.MeasureLoopback((parseResult.GetValue(size) ?? 1_000) * (long)Million);
                }

                if (part is null or "networks")
                {
                    var cells = bench.MeasureSimulatedNetworks(
                        (parseResult.GetValue(networkFileSize) ?? 20) * (long)Million,
                        parseResult.GetValue(timeLimit) ?? TimeSpan.FromSeconds(20),
                        parseResult.GetValue(peer)
                    );
                    if (parseResult.GetValue(chart) is { } chartPath)
                    {
                        File.WriteAllText(chartPath, ThroughputChart.RenderSvg(cells));
                    }
                }

                if (part is null or "fairness")
                {
                    bench.MeasureFairness();
                }
            }));
        return command;
    }

    /// <summary>Runs a benchmark in a temporary folder, which is deleted even if the run is canceled.</summary>
    private static int RunInTempFolder(string? directory, Action<TransferBenchmark> measure)
    {
        using var stop = new ShutdownSignals();
        var folder = Path.Combine(directory ?? Path.GetTempPath(), $"ordo-transfer-bench-{Environment.ProcessId}");
        Directory.CreateDirectory(folder);
        try
        {
            measure(new TransferBenchmark(folder, Console.Out, stop.ShutdownToken));
            return 0;
        }
        catch (OperationCanceledException)
        {
            throw new CommandException("the benchmark was canceled.");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
