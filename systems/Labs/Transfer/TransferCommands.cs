using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Transfer.Core;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Transfer;

/// <summary>The commands <c>up</c>, <c>server</c> and <c>client</c>.</summary>
internal static class TransferCommands
{
    private const int DefaultPort = 7600;
    private const long DefaultMaxFileSize = 1_000_000_000;

    public static CliCommand CreateUp()
    {
        var port = CliOptions.IntegerOption("--port", $"The UDP port. Default {DefaultPort}.", 1, HostAndPort.MaxPort);
        var command = new CliCommand("up", "Runs a server with default settings.", "ordo systems transfer up") { port };
        SetServerAction(command, "./ordo-data/transfer", parsed => (int)(parsed.GetValue(port) ?? DefaultPort));
        return command;
    }

    public static CliCommand CreateServer()
    {
        var port = CliOptions.PortArgument("The UDP port.");
        var command = new CliCommand("server", "Receives files.", $"ordo systems transfer server {DefaultPort}")
        {
            port,
        };
        SetServerAction(command, "./", parsed => parsed.GetRequiredValue(port));
        return command;
    }

    public static CliCommand CreateClient()
    {
        var server = CliOptions.AddressArgument("server", "The server's address.");
        var path = new Argument<string>("FILE") { Description = "The file to send." };
        var name = new Argument<string>("NAME") { Description = "The name of the file on the server." };
        var window = CliOptions.IntegerOption(
            "--window",
            "How many messages may be unacknowledged. Default 1, which is stop-and-wait.",
            Sender.StopAndWaitWindow,
            Receiver.MaxWindow
        );
        var example = $"ordo systems transfer client 127.0.0.1:{DefaultPort} README.md copy.md";
        var command = new CliCommand("client", "Sends a file.", example) { server, path, name, window };
        command.SetAction(
            async (parsed, cancellation) =>
            {
                var address = await ResolveAsync(parsed.GetRequiredValue(server), cancellation);
                var windowSize = (int)(parsed.GetValue(window) ?? Sender.StopAndWaitWindow);
                var client = new TransferClient(address, windowSize, Console.Out.WriteLine, TimeProvider.System);
                await SendFileAsync(client, parsed.GetRequiredValue(path), parsed.GetRequiredValue(name), cancellation);
                return 0;
            }
        );
        return command;
    }

    private static void SetServerAction(CliCommand command, string defaultDirectory, Func<ParseResult, int> getPort)
    {
        var host = ServerArguments.CreateHostOption();
        var maxSize = CliOptions.IntegerOption(
            "--max-size",
            $"The size of the largest accepted file, in bytes. Default {DefaultMaxFileSize}.",
            0,
            long.MaxValue
        );
        var data = new Option<string>("--data")
        {
            Description = $"The directory for received files. Default {defaultDirectory}.",
            HelpName = "DIR",
            DefaultValueFactory = _ => defaultDirectory,
        };
        command.Add(host);
        command.Add(data);
        command.Add(maxSize);
        command.SetRunUntilShutdownAction(
            async (parsed, stop) =>
            {
                var directory = Path.GetFullPath(parsed.GetRequiredValue(data), Environment.CurrentDirectory);
                var maxFileSize = parsed.GetValue(maxSize) ?? DefaultMaxFileSize;
                using var socket = new DatagramSocket(new IPEndPoint(parsed.GetRequiredValue(host), getPort(parsed)));
                StandardError.WriteLine($"Listening on {socket.Address}. Files are stored in {directory}.");

                await using var printer = new LinePrinter(Console.Out);
                var server = new TransferServer(
                    socket,
                    directory,
                    maxFileSize,
                    printer.EnqueueLine,
                    TimeProvider.System
                );
                await server.RunAsync(stop);
            }
        );
    }

    private static async Task SendFileAsync(
        TransferClient client,
        string path,
        string name,
        CancellationToken cancellation
    )
    {
        if (FileNames.Validate(name) is { } error)
        {
            throw new CommandException($"Invalid name '{name}'. {error}", CommandException.UsageExitCode);
        }

        if (!File.Exists(path))
        {
            throw new CommandException($"Cannot send '{path}', because it does not exist or is a directory.");
        }

        await using var file = File.OpenRead(path);
        if (!file.CanSeek)
        {
            throw new CommandException($"Cannot send '{path}', because its size is unknown. Use a regular file.");
        }

        if (!await client.SendAsync(file, name, cancellation))
        {
            throw new CommandException(
                $"No acknowledgment arrived in {Sender.MaxTries} tries. Check that the server is running. "
                    + "Its output shows whether it stored or rejected the file."
            );
        }
    }

    private static async Task<IPEndPoint> ResolveAsync(HostAndPort server, CancellationToken cancellation)
    {
        try
        {
            // A server on "localhost" listens on the IPv4 address.
            var addresses = await Dns.GetHostAddressesAsync(server.Host, cancellation);
            var ipv4 = Array.Find(addresses, address => address.AddressFamily == AddressFamily.InterNetwork);
            return new IPEndPoint(ipv4 ?? addresses[0], server.Port);
        }
        catch (Exception failure) when (failure is SocketException or ArgumentException)
        {
            throw new CommandException($"Cannot resolve the host '{server.Host}': {failure.Message}");
        }
    }
}
