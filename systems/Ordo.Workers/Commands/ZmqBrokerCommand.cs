using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Systems;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Commands;

/// <summary>
/// <c>ordo work zmq broker P1 P2 P3 P4</c>: takes lines of clients, and hands them to the workers or to all clients.
/// </summary>
internal static class ZmqBrokerCommand
{
    public static CliCommand Create()
    {
        var clientInputs = CliOptions.PortArgument("The port that takes the lines of clients.", "client_inputs");
        var clientOutputs = CliOptions.PortArgument("The port that publishes to all clients.", "client_outputs");
        var workerInputs = CliOptions.PortArgument("The port that gives requests to workers.", "worker_inputs");
        var workerOutputs = CliOptions.PortArgument("The port that takes the answers of workers.", "worker_outputs");
        var host = ServerArguments.CreateHostOption();
        var echoAll = new Option<bool>("--echo-all") { Description = "Show all clients the requests, too." };
        var command = new CliCommand(
            "broker",
            "Runs a broker: a line that begins with isprime or gcd goes to the workers, every other line to all clients. Ctrl-C ends it.",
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
            throw new CommandException("the four ports must differ.", CommandException.UsageExitCode);
        }

        LibzmqLoader.EnsureLoaded();
        await using var printer = new LinePrinter(Console.Out);
        using var broker = new BrokerHost(ports, echoAll, printer.EnqueueLine, TimeProvider.System);
        using var shutdown = new ShutdownSignals(broker.Stop);
        StandardError.WriteLine(
            $"the broker listens on {ports.Host}: {ports.PortFromClients} {ports.PortToClients} {ports.PortToWorkers} {ports.PortFromWorkers}."
        );
        broker.Run();
        return 0;
    }
}
