using Ordo.CommandLine;
using Ordo.Systems;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Benchmarks;

/// <summary>Compares the broker's throughput with that of plain libzmq REQ and REP sockets.</summary>
internal static class BenchZmqCommand
{
    /// <summary>
    /// How many times the benchmark measures each server. The servers take turns. Only each server's best round counts,
    /// which limits the effect of background load.
    /// </summary>
    private const int RoundCount = 15;

    public static CliCommand Create()
    {
        var seconds = CliOptions.SecondsOption(
            "--seconds",
            "Measurement time for each server, divided into 15 rounds. Default 3.",
            0.1,
            600
        );
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "zmq",
            "Compare the broker's round trips per second with a plain libzmq REP socket, using one TCP client.",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- zmq",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- zmq --seconds 10 --json"
        )
        {
            seconds,
            json,
        };
        command.SetAction(
            (parseResult, _) =>
                RunAsync(parseResult.GetValue(seconds) ?? TimeSpan.FromSeconds(3), parseResult.GetValue(json))
        );
        return command;
    }

    private static async Task<int> RunAsync(TimeSpan duration, bool isJson)
    {
        LibzmqLoader.EnsureLoaded();
        var (baseline, broker) = await Task.Run(() => MeasureBaselineAndBrokerRatesAsync(duration / RoundCount));
        if (isJson)
        {
            Console.Out.WriteLine(
                $$"""{"baselinePerSecond":{{baseline:F0}},"brokerPerSecond":{{broker:F0}},"ratio":{{broker / baseline:F3}}}"""
            );
            return 0;
        }

        Console.Out.WriteLine($"plain libzmq REQ/REP: {baseline:F0} round trips/s");
        Console.Out.WriteLine($"broker: {broker:F0} round trips/s");
        Console.Out.WriteLine($"ratio: {broker / baseline:F2}");
        return 0;
    }

    /// <summary>Returns the highest rate that each server reached, in round trips per second.</summary>
    private static async Task<(double BaselineRate, double BrokerRate)> MeasureBaselineAndBrokerRatesAsync(
        TimeSpan roundDuration
    )
    {
        await using var printer = new LinePrinter(TextWriter.Null);
        using var baselineServer = new BaselineReplyServer();
        using var brokerServer = new InProcessBroker(printer.EnqueueLine);
        var (baseline, broker) = (0.0, 0.0);
        for (var count = 0; count < RoundCount; count++)
        {
            baseline = Math.Max(
                baseline,
                ZmqRoundTripBenchmark.MeasureThroughput(baselineServer.Endpoint, roundDuration)
            );
            broker = Math.Max(
                broker,
                ZmqRoundTripBenchmark.MeasureThroughput(brokerServer.ClientInputEndpoint, roundDuration)
            );
        }

        return (baseline, broker);
    }
}
