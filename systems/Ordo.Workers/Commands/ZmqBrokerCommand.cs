using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Systems;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Commands;

/// <summary>The <c>ordo work zmq broker</c> command.</summary>
internal static class ZmqBrokerCommand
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
        var echoAll = new Option<bool>("--echo-all")
        {
            Description = "Publish isprime and gcd requests to all clients as well as to the workers.",
        };
        var command = new CliCommand(
            "broker",
            "Run a broker that receives lines of text from clients. A line that starts with 'isprime' or "
                + "'gcd' goes to the workers as a calculation request. Any other line goes to all clients as a chat "
                + "message. Press Ctrl-C to stop.",
            "ordo work zmq broker 5000 5001 5002 5003",
            "ordo work zmq broker 5000 5001 5002 5003 --host 0.0.0.0 --echo-all"
        )
        {
            clientInputs,
            clientOutputs,
            workerInputs,
            workerOutputs,
            host,
            echoAll,
        };
        command.SetAction(
            (parseResult, _) =>
                RunAsync(
                    new BrokerEndpoints(
                        $"{parseResult.GetRequiredValue(host)}",
                        parseResult.GetRequiredValue(clientInputs),
                        parseResult.GetRequiredValue(clientOutputs),
                        parseResult.GetRequiredValue(workerInputs),
                        parseResult.GetRequiredValue(workerOutputs)
                    ),
                    parseResult.GetValue(echoAll)
                )
        );
        return command;
    }

    private static async Task<int> RunAsync(BrokerEndpoints ports, bool echoAll)
    {
        if (
            new HashSet<int>([
                ports.PortFromClients,
                ports.PortToClients,
                ports.PortToWorkers,
                ports.PortFromWorkers,
            ]).Count < 4
        )
        {
            throw new CommandException("The four ports must all be different.", CommandException.UsageExitCode);
        }

        LibzmqLoader.EnsureLoaded();
        await using var printer = new LinePrinter(Console.Out);
        using var broker = new BrokerHost(ports, echoAll, printer.EnqueueLine, TimeProvider.System);
        using var shutdown = new ShutdownSignals(broker.Stop);
        StandardError.WriteLine(
            $"The broker listens on {ports.Host}, ports {ports.PortFromClients} (from clients), "
                + $"{ports.PortToClients} (to clients), {ports.PortToWorkers} (to workers) and "
                + $"{ports.PortFromWorkers} (from workers)."
        );
        broker.Run();
        return 0;
    }
}
