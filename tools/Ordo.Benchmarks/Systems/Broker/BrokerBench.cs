using System.Diagnostics;
using System.Threading.Channels;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Broker;
using Ordo.Systems.Labs.Broker.ZeroMq;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Systems.Broker;

/// <summary>Measures round trips from one client through the broker to the prime worker and back.</summary>
internal static class BrokerBench
{
    public const string CommandName = "broker";

    public static CliCommand CreateCommand()
    {
        var rounds = CliOptions.IntegerOption("--rounds", "The rounds after one warm-up round. Default 7.", 1, 99);
        var seconds = CliOptions.SecondsOption("--seconds", "How long each round is measured. Default 2.", 0.1, 60);
        var command = new CliCommand(
            CommandName,
            "Measures the results per second that one client gets through the broker.",
            $"{BenchmarkCommands.CommandLinePrefix} {CommandName}"
        )
        {
            rounds,
            seconds,
        };
        command.SetAction(
            (parsed, stop) =>
                RunAsync((int)(parsed.GetValue(rounds) ?? 7), parsed.GetValue(seconds) ?? TimeSpan.FromSeconds(2), stop)
        );
        return command;
    }

    private static async Task RunAsync(int rounds, TimeSpan duration, CancellationToken stop)
    {
        using var context = new ZmqContext();
        var basePort = LocalPorts.FindFreePortRangeStart(BrokerUpCommand.PortCount);
        string[] ports = [.. Enumerable.Range(basePort, BrokerUpCommand.PortCount).Select(port => $"{port}")];

        // The broker's first lines report its ports and the subscriptions of the worker and the client.
        const int StartupLineCount = 3;
        var lines = Channel.CreateBounded<string>(StartupLineCount);
        using var server = ChildProcess.Start(
            ["systems", "broker", "server", .. ports],
            line => lines.Writer.TryWrite(line),
            executable: Repository.SystemsExecutablePath
        );
        using var worker = ChildProcess.Start(
            ["systems", "broker", "primer", .. ports[2..]],
            executable: Repository.SystemsExecutablePath
        );
        try
        {
            await server.FirstOutputLineTask.WaitAsync(stop);
            using var inputs = new ZmqSocket(context, ZmqSocketType.Request);
            inputs.Connect(ZmqEndpoint.ForTcp("127.0.0.1", basePort));
            using var outputs = new ZmqSocket(context, ZmqSocketType.Subscriber);
            outputs.Subscribe([]);
            outputs.Connect(ZmqEndpoint.ForTcp("127.0.0.1", basePort + 1));
            await lines.Reader.ReadAllAsync(stop).Take(StartupLineCount).LastAsync(stop);

            List<double> rates = [];
            for (var round = 0; round <= rounds; round++)
            {
                stop.ThrowIfCancellationRequested();
                rates.Add(MeasureRound(inputs, outputs, duration));
            }

            var median = BenchmarkComparison.Median(rates.Skip(1));
            Console.Out.WriteLine($"{median:N0} results/s with one client (median of {rounds} rounds)");
        }
        finally
        {
            await Task.WhenAll(worker.StopAsync(), server.StopAsync());
        }
    }

    /// <summary>Sends one request at a time, and returns the results per second.</summary>
    private static double MeasureRound(ZmqSocket inputs, ZmqSocket outputs, TimeSpan duration)
    {
        var stopwatch = Stopwatch.StartNew();
        var count = 0;
        for (; stopwatch.Elapsed < duration; count++)
        {
            inputs.Send("isprime 7"u8);
            inputs.Receive();
            if (!"7 is prime"u8.SequenceEqual(outputs.Receive()[0]))
            {
                throw new CommandException("The broker published a wrong result for 'isprime 7'.");
            }
        }

        return count / stopwatch.Elapsed.TotalSeconds;
    }
}
