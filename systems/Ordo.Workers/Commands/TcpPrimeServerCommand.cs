using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Systems;
using Ordo.Workers.Core.Framing;
using Ordo.Workers.Tcp;

namespace Ordo.Workers.Commands;

/// <summary>Implements <c>ordo work tcp PORT</c>, which runs a TCP server that tests numbers for primality.</summary>
internal static class TcpPrimeServerCommand
{
    public static CliCommand Create()
    {
        var port = CliOptions.PortArgument("The port to listen on.");
        var workers = CliOptions.IntegerOption(
            "--workers",
            "The number of worker threads. Each thread serves one client at a time. Default "
                + $"{PrimeServerOptions.DefaultWorkerCount}.",
            PrimeServerOptions.MinWorkers,
            PrimeServerOptions.MaxWorkers
        );
        var host = ServerArguments.CreateHostOption();
        var full = new Option<bool>("--full")
        {
            Description = "Start each response with the tested number, as in '7 is prime'.",
        };
        var lines = new Option<bool>("--newline")
        {
            Description = "End each response with a newline. By default, responses have no terminator.",
        };
        var binary = new Option<bool>("--binary")
        {
            Description = "Read each number as four big-endian bytes instead of text.",
        };
        var command = new CliCommand(
            "tcp",
            "Run a TCP server that responds to each decimal number with 'is prime' or 'is not prime'. "
                + "Clients wait in a queue while all workers are busy. Press Ctrl-C to stop.",
            "ordo work tcp 7700",
            "ordo work tcp 7700 --workers 8 --full"
        )
        {
            port,
            workers,
            host,
            full,
            lines,
            binary,
        };
        command.SetAction(
            (parseResult, _) =>
            {
                var address = new IPEndPoint(parseResult.GetRequiredValue(host), parseResult.GetRequiredValue(port));
                var options = new PrimeServerOptions(address)
                {
                    WorkerCount = (int)(parseResult.GetValue(workers) ?? PrimeServerOptions.DefaultWorkerCount),
                    UseBinaryFraming = parseResult.GetValue(binary),
                    ResponseFormat = new PrimeResponseFormat(parseResult.GetValue(full), parseResult.GetValue(lines)),
                };
                return RunAsync(options, parseResult.InvocationConfiguration.Output);
            }
        );
        return command;
    }

    private static async Task<int> RunAsync(PrimeServerOptions options, TextWriter output)
    {
        using var shutdown = new ShutdownSignals();
        await using var printer = new LinePrinter(output);
        using var server = Listen(options, printer.EnqueueLine);
        StandardError.WriteLine(
            $"The prime server listens on {server.LocalEndPoint} with {options.WorkerCount} workers."
        );
        server.Run(shutdown.ShutdownToken);
        return 0;
    }

    private static PrimeServer Listen(PrimeServerOptions options, Action<string> print)
    {
        try
        {
            return PrimeServer.CreateAndListen(options, print);
        }
        catch (SocketException failure)
        {
            throw new CommandException(
                failure.SocketErrorCode switch
                {
                    SocketError.AddressAlreadyInUse =>
                        $"{options.ListenEndPoint} is taken. Stop the process using it, or choose another port.",
                    SocketError.AccessDenied =>
                        $"Permission to listen on {options.ListenEndPoint} was denied. Use port 1024 or higher.",
                    SocketError.AddressNotAvailable =>
                        $"{options.ListenEndPoint.Address} is not an address of this machine. Choose another --host.",
                    _ => $"Cannot listen on {options.ListenEndPoint}: {failure.Message}.",
                }
            );
        }
    }
}
