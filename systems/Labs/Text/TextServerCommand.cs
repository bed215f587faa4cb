using System.CommandLine;
using System.Net;
using Ordo.CommandLine;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Text;

/// <summary>The commands <c>up</c> and <c>server</c>, which differ only in how they get the port.</summary>
internal static class TextServerCommand
{
    private const int DefaultPort = 5555;

    public static CliCommand CreateUp()
    {
        var port = CliOptions.IntegerOption(
            "--port",
            $"The port to listen on. Default {DefaultPort}.",
            1,
            IPEndPoint.MaxPort
        );
        var command = new CliCommand("up", "Runs the server on the document's port.", "ordo systems text up") { port };
        return Configure(command, parsed => (int)(parsed.GetValue(port) ?? DefaultPort));
    }

    public static CliCommand CreateServer()
    {
        var port = CliOptions.PortArgument("The port to listen on.");
        var command = new CliCommand("server", "Runs the server until Ctrl-C.", "ordo systems text server 5555")
        {
            port,
        };
        return Configure(command, parsed => parsed.GetRequiredValue(port));
    }

    private static CliCommand Configure(CliCommand command, Func<ParseResult, int> getPort)
    {
        var host = ServerArguments.CreateHostOption();
        command.Add(host);
        command.SetRunUntilShutdownAction(
            (parsed, stop) => RunAsync(new IPEndPoint(parsed.GetRequiredValue(host), getPort(parsed)), stop)
        );
        return command;
    }

    private static async Task RunAsync(IPEndPoint address, CancellationToken stop)
    {
        await using var server = await TextServer.StartAsync(address, stop);
        Console.Out.WriteLine($"The text server listens on {address}.");
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Console.Out.WriteLine("Shutting down");
    }
}
