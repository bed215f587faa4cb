using Ordo.CommandLine;
using Ordo.Systems.Labs.Broker.ZeroMq;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Broker;

/// <summary>The command <c>ordo systems broker client</c>.</summary>
internal static class BrokerClientCommand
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
        var host = BrokerArguments.CreateBrokerHostOption();
        var timeout = ResponseTimeoutOption.Create();
        var command = new CliCommand(
            "client",
            "Sends lines from standard input to the broker, and prints what the broker publishes. The workers answer "
                + "'isprime N' and 'gcd A B', and other lines are echoed to all clients. Press Ctrl-C to stop. "
                + "The exit code is 1 if the input ends and a line could not be delivered or a result is missing.",
            "ordo systems broker client 5560 5561",
            "echo isprime 11 | ordo systems broker client 5560 5561"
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
