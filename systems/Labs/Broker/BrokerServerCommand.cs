using Ordo.CommandLine;
using Ordo.Systems.Labs.Broker.ZeroMq;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Broker;

/// <summary>The <c>ordo systems broker server</c> command.</summary>
internal static class BrokerServerCommand
{
    public static CliCommand Create()
    {
        var clientInputs = CliOptions.PortArgument(
            "The port that receives chat messages and calculation requests from clients.",
            "client_inputs"
        );
        var clientOutputs = CliOptions.PortArgument(
            "The port that publishes chat messages and calculation results to all clients.",
            "client_outputs"
        );
        var workerInputs = CliOptions.PortArgument("The port that publishes requests to workers.", "worker_inputs");
        var workerOutputs = CliOptions.PortArgument("The port that receives results from workers.", "worker_outputs");
        var host = ServerArguments.CreateHostOption();
        var command = new CliCommand(
            "server",
            "Runs the broker until Ctrl-C. It forwards every line from a client to the workers, and publishes results "
                + "and chat lines to all clients.",
            "ordo systems broker server 5560 5561 5562 5563",
            "ordo systems broker server 5560 5561 5562 5563 --host 0.0.0.0"
        )
        {
            clientInputs,
            clientOutputs,
            workerInputs,
            workerOutputs,
            host,
        };
        command.SetRunUntilShutdownAction(
            (parseResult, stop) =>
                RunAsync(
                    new BrokerEndpoints(
                        $"{parseResult.GetRequiredValue(host)}",
                        parseResult.GetRequiredValue(clientInputs),
                        parseResult.GetRequiredValue(clientOutputs),
                        parseResult.GetRequiredValue(workerInputs),
                        parseResult.GetRequiredValue(workerOutputs)
                    ),
                    stop
                )
        );
        return command;
    }

    private static async Task RunAsync(BrokerEndpoints ports, CancellationToken stop)
    {
        HashSet<int> distinctPorts =
        [
            ports.PortFromClients,
            ports.PortToClients,
            ports.PortToWorkers,
            ports.PortFromWorkers,
        ];
        if (distinctPorts.Count < 4)
        {
            throw new CommandException("The four ports must all be different.", CommandException.UsageExitCode);
        }

        LibzmqLoader.EnsureLoaded();
        await using var printer = new LinePrinter(Console.Out);
        using var broker = new BrokerHost(ports, printer.EnqueueLine, TimeProvider.System);
        await using var stopRegistration = stop.Register(broker.Stop);
        printer.EnqueueLine(
            $"The broker listens on {ports.Host}, ports {ports.PortFromClients} (from clients), "
                + $"{ports.PortToClients} (to clients), {ports.PortToWorkers} (to workers) and "
                + $"{ports.PortFromWorkers} (from workers)."
        );
        broker.Run();
    }
}
