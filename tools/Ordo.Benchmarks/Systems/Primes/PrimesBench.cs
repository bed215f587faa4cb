using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Primes;
using Ordo.Systems.Labs.Primes.Core;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Systems.Primes;

/// <summary>Measures the prime server with the document's numbers. A newline ends each number.</summary>
internal static class PrimesBench
{
    public const string CommandName = "primes";

    /// <summary>One client for each of the default worker threads.</summary>
    private const int ClientCount = 3;

    public static CliCommand CreateCommand()
    {
        var rounds = CliOptions.IntegerOption("--rounds", "The rounds after one warm-up round. Default 7.", 1, 99);
        var seconds = CliOptions.SecondsOption("--seconds", "How long each round is measured. Default 2.", 0.1, 60);
        var command = new CliCommand(
            CommandName,
            "Measures the prime server's responses per second.",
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
        var port = LocalPorts.FindFreePortRangeStart();
        using var server = ChildProcess.Start(
            ["systems", "primes", "server", $"{port}"],
            executable: Repository.SystemsExecutablePath
        );
        try
        {
            await server.FirstOutputLineTask.WaitAsync(stop);
            List<double> rates = [];
            for (var round = 0; round <= rounds; round++)
            {
                var clients = Enumerable
                    .Range(0, ClientCount)
                    .Select(_ => Task.Run(() => MeasureClientAsync(port, duration, stop), stop));
                rates.Add((await Task.WhenAll(clients)).Sum());
            }

            var median = BenchmarkComparison.Median(rates.Skip(1));
            Console.Out.WriteLine($"{median:N0} responses/s with {ClientCount} clients (median of {rounds} rounds)");
        }
        finally
        {
            await server.StopAsync();
        }
    }

    /// <summary>Sends one number at a time, and returns the responses per second.</summary>
    private static async Task<double> MeasureClientAsync(int port, TimeSpan duration, CancellationToken stop)
    {
        var numbers = PrimeClient.DefaultNumbers;
        string[] expected = [.. numbers.Select(number => PrimeResponse.For(new PrimeRequest(number)))];
        using var client = new TcpClient("127.0.0.1", port);
        var stream = client.GetStream();
        var stopwatch = Stopwatch.StartNew();
        var count = 0;
        for (; stopwatch.Elapsed < duration; count++)
        {
            var index = count % numbers.Count;
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"{numbers[index]}\n"), stop);
            var response = new byte[expected[index].Length];
            await stream.ReadExactlyAsync(response, stop);
            if (!Ascii.Equals(response, expected[index]))
            {
                throw new CommandException($"The server sent a wrong response for {numbers[index]}.");
            }
        }

        return count / stopwatch.Elapsed.TotalSeconds;
    }
}
