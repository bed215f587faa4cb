using System.CommandLine;
using Ordo.CommandLine;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Commands;

/// <summary>
/// <c>ordo work zmq broker P1 P2 P3 P4</c>: takes lines of clients, and hands them to the workers or to all clients.
/// </summary>
internal static class ZmqBrokerCommand
{
    public static Verb Create()
    {
        var clientInputs = VerbOptions.Port("The port that takes the lines of clients.", "client_inputs");
        var clientOutputs = VerbOptions.Port("The port that publishes to all clients.", "client_outputs");
        var workerInputs = VerbOptions.Port("The port that gives requests to workers.", "worker_inputs");
        var workerOutputs = VerbOptions.Port("The port that takes the answers of workers.", "worker_outputs");
        var host = ServerArguments.Host();
        var echoAll = new Option<bool>("--echo-all") { Description = "Show all clients the requests, too." };
        var verb = new Verb(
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
        verb.SetAction(
            (parsed, _) =>
                RunAsync(
                    new BrokerPorts(
                        $"{parsed.GetRequiredValue(host)}",
                        parsed.GetRequiredValue(clientInputs),
                        parsed.GetRequiredValue(clientOutputs),
                        parsed.GetRequiredValue(workerInputs),
                        parsed.GetRequiredValue(workerOutputs)
                    ),
                    parsed.GetValue(echoAll)
                )
        );
        return verb;
    }

    private static async Task<int> RunAsync(BrokerPorts ports, bool echoesAll)
    {
        if (
            new HashSet<int>([ports.ClientInputs, ports.ClientOutputs, ports.WorkerInputs, ports.WorkerOutputs]).Count
            < 4
        )
        {
            throw new CommandException("the four ports must differ.", CommandException.Usage);
        }

        LibzmqLibrary.Require();
        await using var printer = new LinePrinter(Console.Out);
        using var broker = new BrokerHost(ports, echoesAll, printer.Print, TimeProvider.System);
        using var stop = new StopSignals(broker.Stop);
        ErrorLine.Tell(
            $"the broker listens on {ports.Host}: {ports.ClientInputs} {ports.ClientOutputs} {ports.WorkerInputs} {ports.WorkerOutputs}."
        );
        broker.Run();
        return 0;
    }
}
