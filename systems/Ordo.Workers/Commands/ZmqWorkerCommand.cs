using Ordo.CommandLine;
using Ordo.Workers.Core.Broker;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Commands;

/// <summary>
/// Implements <c>ordo work zmq primer</c> and <c>ordo work zmq gcd</c>. Each command runs a worker that handles
/// requests from a broker.
/// </summary>
internal static class ZmqWorkerCommand
{
    public static CliCommand CreatePrimeCommand() => Create("primer", "isprime N", RequestKeyword.IsPrimeKeyword);

    public static CliCommand CreateGcdCommand() => Create("gcd", "gcd A B", RequestKeyword.GcdKeyword);

    private static CliCommand Create(string name, string requestSyntax, RequestKeyword keyword)
    {
        var inputPort = CliOptions.PortArgument(
            "The broker's port that publishes requests to workers.",
            "worker_inputs"
        );
        var outputPort = CliOptions.PortArgument(
            "The broker's port that receives results from workers.",
            "worker_outputs"
        );
        var host = ZmqArguments.CreateBrokerHostOption();
        var command = new CliCommand(
            name,
            $"Run a worker that handles '{requestSyntax}' requests from a broker. Press Ctrl-C to stop.",
            $"ordo work zmq {name} 5002 5003"
        )
        {
            inputPort,
            outputPort,
            host,
        };
        command.SetAction(parseResult =>
            Run(
                ZmqEndpoint.ForTcp(parseResult.GetRequiredValue(host), parseResult.GetRequiredValue(inputPort)),
                ZmqEndpoint.ForTcp(parseResult.GetRequiredValue(host), parseResult.GetRequiredValue(outputPort)),
                keyword
            )
        );
        return command;
    }

    private static int Run(string inputEndpoint, string outputEndpoint, RequestKeyword keyword)
    {
        LibzmqLoader.EnsureLoaded();
        using var worker = new BrokerWorker(
            inputEndpoint,
            outputEndpoint,
            keyword,
            StandardError.WriteLine,
            TimeProvider.System
        );
        using var shutdown = new ShutdownSignals(worker.Stop);
        worker.Run();
        Console.Out.WriteLine("Terminating worker");
        return 0;
    }
}
