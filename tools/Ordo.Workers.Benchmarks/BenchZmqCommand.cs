using Ordo.CommandLine;
using Ordo.Systems;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Benchmarks;

/// <summary>
/// <c>dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- zmq</c>: how many lines the broker acknowledges,
/// beside what libzmq's REQ and REP do bare.
/// </summary>
internal static class BenchZmqCommand
{
    /// <summary>
    /// How often both are measured, in turns: the best of each counts, as the machine does other things, too.
    /// </summary>
    private const int RoundCount = 15;

    /// <summary>Builds the verb.</summary>
    public static CliCommand Create()
    {
        var seconds = CliOptions.SecondsOption(
            "--seconds",
            "How long each of the two is measured, in fifteen rounds. Default 3.",
            0.1,
            600
        );
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "zmq",
            "Measures how many lines a second the broker acknowledges to one client over TCP, and beside it what a bare REP socket of libzmq does.",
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

        Console.Out.WriteLine($"libzmq's REQ and REP, bare:  {baseline:F0} round trips/s");
        Console.Out.WriteLine($"a line and the broker's ack: {broker:F0} round trips/s");
        Console.Out.WriteLine($"ratio: {broker / baseline:F2}");
        return 0;
    }

    /// <summary>The best of all rounds, for each.</summary>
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
