using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Systems;
using Ordo.Workers.Core.Framing;
using Ordo.Workers.Tcp;

namespace Ordo.Workers.Commands;

/// <summary><c>ordo work tcp PORT</c>: the prime server over TCP.</summary>
internal static class TcpPrimeServerCommand
{
    public static CliCommand Create()
    {
        var port = CliOptions.PortArgument("Where to listen.");
        var workers = CliOptions.IntegerOption(
            "--workers",
            $"How many threads, each of which serves one client at a time. Default {PrimeServerOptions.DefaultWorkerCount}.",
            PrimeServerOptions.MinWorkers,
            PrimeServerOptions.MaxWorkers
        );
        var host = ServerArguments.CreateHostOption();
        var full = new Option<bool>("--full") { Description = "Put the number in front of the answer: '7 is prime'." };
        var lines = new Option<bool>("--newline")
        {
            Description = "End each answer with a new line, which the existing clients do not expect.",
        };
        var binary = new Option<bool>("--binary")
        {
            Description = "Take each number as four bytes, the highest first, instead of text.",
        };
        var command = new CliCommand(
            "tcp",
            "Tells over TCP which numbers are prime: decimal text in, 'is prime' or 'is not prime' out. Clients beyond the workers wait for their turn. Ctrl-C ends it.",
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
            $"the prime server with {options.WorkerCount} workers listens on {server.LocalEndPoint}."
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
                        $"{options.ListenEndPoint} is taken: stop what listens there, or choose another port.",
                    SocketError.AccessDenied =>
                        $"{options.ListenEndPoint} is not for everybody: choose a port from 1024.",
                    SocketError.AddressNotAvailable =>
                        $"{options.ListenEndPoint.Address} is no address of this machine: choose another --host.",
                    _ => $"{options.ListenEndPoint}: {failure.Message}.",
                }
            );
        }
    }
}
