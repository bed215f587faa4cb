using Ordo.CommandLine;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Commands;

/// <summary>
/// Implements <c>ordo work zmq client</c>, which sends lines to a broker and prints the messages that the broker
/// publishes.
/// </summary>
internal static class ZmqClientCommand
{
    public static CliCommand Create()
    {
        var inputPort = CliOptions.PortArgument(
            "The broker's port that receives chat messages and calculation requests from clients.",
            "client_inputs"
        );
        var outputPort = CliOptions.PortArgument(
            "The broker's port that publishes chat messages and calculation results to all clients.",
            "client_outputs"
        );
        var host = ZmqArguments.CreateBrokerHostOption();
        var timeout = ResponseTimeoutOption.Create();
        var command = new CliCommand(
            "client",
            "Send lines from standard input to a broker, "
                + "and print what the broker publishes. 'isprime N' and 'gcd A B' go to "
                + "the workers, and other lines go to all clients. Press Ctrl-C to stop. "
                + "The exit code is 1 if the input ends and a line could not be delivered or a result is missing.",
            "ordo work zmq client 5000 5001",
            "echo isprime 11 | ordo work zmq client 5000 5001"
        )
        {
            inputPort,
            outputPort,
            host,
            timeout,
        };
        command.SetAction(parseResult =>
            Run(
                ZmqEndpoint.ForTcp(parseResult.GetRequiredValue(host), parseResult.GetRequiredValue(inputPort)),
                ZmqEndpoint.ForTcp(parseResult.GetRequiredValue(host), parseResult.GetRequiredValue(outputPort)),
                parseResult.GetValue(timeout) ?? ResponseTimeoutOption.Default
            )
        );
        return command;
    }

    private static int Run(string inputEndpoint, string outputEndpoint, TimeSpan resultTimeout)
    {
        LibzmqLoader.EnsureLoaded();
        var console = new ClientConsole(
            Console.Out,
            isTerminal: !Console.IsInputRedirected && !Console.IsOutputRedirected
        );
        using var client = new BrokerClient(
            inputEndpoint,
            outputEndpoint,
            StandardInput.Reader,
            console,
            StandardError.WriteLine,
            TimeProvider.System,
            resultTimeout
        );
        using var shutdown = new ShutdownSignals(client.Stop);
        client.Run();
        if (client.IsStopRequested)
        {
            Console.Out.WriteLine("Terminating client");
            return 0;
        }

        return client.HasUndeliveredLines || client.HasMissingResults ? CommandException.FailureExitCode : 0;
    }
}
