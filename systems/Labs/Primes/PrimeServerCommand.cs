using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Primes;

/// <summary>The commands <c>up</c> and <c>server</c>, which differ only in how they get the port.</summary>
internal static class PrimeServerCommand
{
    private const int DefaultPort = 5555;

    /// <summary>The original server also has three worker threads.</summary>
    private const int DefaultWorkers = 3;

    /// <summary>The document requires that two clients can be served concurrently.</summary>
    private const int MinWorkers = 2;

    private const int MaxWorkers = 1024;

    public static CliCommand CreateUp()
    {
        var port = CliOptions.IntegerOption(
            "--port",
            $"The port to listen on. Default {DefaultPort}.",
            1,
            IPEndPoint.MaxPort
        );
        var command = new CliCommand("up", "Runs the server on the document's port.", "ordo systems primes up")
        {
            port,
        };
        return Configure(command, parsed => (int)(parsed.GetValue(port) ?? DefaultPort));
    }

    public static CliCommand CreateServer()
    {
        var port = CliOptions.PortArgument("The port to listen on.");
        var command = new CliCommand("server", "Runs the server until Ctrl-C.", "ordo systems primes server 5555")
        {
            port,
        };
        return Configure(command, parsed => parsed.GetRequiredValue(port));
    }

    private static CliCommand Configure(CliCommand command, Func<ParseResult, int> getPort)
    {
        var host = ServerArguments.CreateHostOption();
        command.Add(host);
        var workers = CliOptions.IntegerOption(
            "--workers",
            $"The number of worker threads. Each serves one client at a time. Default {DefaultWorkers}.",
            MinWorkers,
            MaxWorkers
        );
        command.Add(workers);
        command.SetRunUntilShutdownAction(
            (parsed, stop) =>
            {
                var address = new IPEndPoint(parsed.GetRequiredValue(host), getPort(parsed));
                return RunAsync(address, (int)(parsed.GetValue(workers) ?? DefaultWorkers), stop);
            }
        );
        return command;
    }

    private static async Task RunAsync(IPEndPoint address, int workerCount, CancellationToken stop)
    {
        await using var printer = new LinePrinter(Console.Out);
        using var server = Listen(address, workerCount, printer.EnqueueLine);
        printer.EnqueueLine($"The prime server listens on {address} with {workerCount} workers.");
        server.Run(stop);
    }

    private static PrimeServer Listen(IPEndPoint address, int workerCount, Action<string> print)
    {
        try
        {
            return PrimeServer.CreateAndListen(address, workerCount, print);
        }
        catch (SocketException failure)
        {
            throw new CommandException(
                failure.SocketErrorCode switch
                {
                    SocketError.AddressAlreadyInUse =>
                        $"{address} is taken. Stop the process using it, or choose another port.",
                    SocketError.AccessDenied =>
                        $"Permission to listen on {address} was denied. Use port 1024 or higher.",
                    SocketError.AddressNotAvailable =>
                        $"{address.Address} is not an address of this machine. Choose another --host.",
                    _ => $"Cannot listen on {address}: {failure.Message}.",
                }
            );
        }
    }
}
