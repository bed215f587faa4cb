using System.Net;
using Ordo.CommandLine;
using Ordo.Systems.Labs.Broker.ZeroMq;
using Ordo.Systems.Shared;
using Ordo.Systems.Shared.Hosting;

namespace Ordo.Systems.Labs.Broker;

/// <summary>The command <c>ordo systems broker up</c>.</summary>
internal static class BrokerUpCommand
{
    public const int PortCount = 4;

    private const int DefaultBasePort = 5560;

    public static CliCommand Create()
    {
        var basePort = CliOptions.IntegerOption(
            "--base-port",
            $"The first of the broker's four ports. Default {DefaultBasePort}.",
            1,
            IPEndPoint.MaxPort - PortCount + 1
        );
        var command = new CliCommand(
            "up",
            "Runs the broker and both workers, each in its own process.",
            "ordo systems broker up"
        )
        {
            basePort,
        };
        command.SetRunUntilShutdownAction(
            (parsed, stop) => RunAsync((int)(parsed.GetValue(basePort) ?? DefaultBasePort), stop)
        );
        return command;
    }

    private static async Task RunAsync(int basePort, CancellationToken stop)
    {
        LibzmqLoader.EnsureLoaded();
        var portNumbers = Enumerable.Range(basePort, PortCount).ToList();
        KestrelHost.EnsurePortsFree(portNumbers.Select(port => new IPEndPoint(IPAddress.Loopback, port)));

        string[] ports = [.. portNumbers.Select(port => $"{port}")];
        (string Name, string[] Ports)[] roles = [("server", ports), ("primer", ports[2..]), ("gcd", ports[2..])];
        var commands = roles.Select(role => (string[])["systems", "broker", role.Name, .. role.Ports]);
        await using var printer = new LinePrinter(Console.Out);
        await using var processes = new ServerProcessGroup(commands, (index, line) =>
            printer.EnqueueLine($"{roles[index].Name} | {line}")
        );
        var clientCommand = ChildProcess.FormatOrdoCommandLine(["systems", "broker", "client", .. ports[..2]]);
        printer.EnqueueLine($"To connect a client, run: {clientCommand}");
        await processes.WaitUntilCanceledOrAllExitedAsync(stop);
    }
}
