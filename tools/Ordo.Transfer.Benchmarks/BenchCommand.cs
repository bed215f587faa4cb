using System.CommandLine;
using Ordo.CommandLine;

namespace Ordo.Transfer.Benchmarks;

/// <summary>
/// <c>dotnet run -c Release --project tools/Ordo.Transfer.Benchmarks --</c>: the rate over the loopback, and over
/// networks that lose and delay.
/// </summary>
internal static class BenchCommand
{
    private const double Million = 1e6;

    /// <summary>Builds the verb.</summary>
    public static CliCommand Create()
    {
        var size = CliOptions.IntegerOption(
            "--size",
            "The file of the loopback, in million bytes. Default 1000.",
            1,
            100_000
        );
        var networkFileSize = CliOptions.IntegerOption(
            "--network-file-size",
            "The file of the networks, in million bytes. Default 20.",
            1,
            10_000
        );
        var timeLimit = CliOptions.SecondsOption(
            "--time-limit",
            "How long one transfer by the slow protocols may take; what has arrived by then tells their rate. Default 20.",
            1,
            3_600
        );
        var peer = new Option<bool>("--tftp")
        {
            Description = "Measure the TFTP of the distribution beside it, through the same networks.",
        };
        var directory = new Option<string?>("--dir")
        {
            Description = "Where its files go, in a folder that is removed. Default: the directory of temporary files.",
            HelpName = "DIR",
        };
        var chart = new Option<string?>("--chart")
        {
            Description = "Draw the networks into this file, as SVG.",
            HelpName = "FILE",
        };
        var only = new Option<string?>("--only")
        {
            Description = "Only the part of that name: loopback, networks or fairness.",
            HelpName = "PART",
        };
        only.AcceptOnlyFromAmong("loopback", "networks", "fairness");
        var command = new CliCommand(
            "bench",
            "Measures transfers: over the loopback beside what UDP alone carries, through a relay that loses 0, 1, 5 and 20 % at round trips of 0, 20 and 100 ms, and two at once through a narrow one.",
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

    /// <summary>Measures in a folder that is removed, also when somebody stops it.</summary>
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
            throw new CommandException("stopped.");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
