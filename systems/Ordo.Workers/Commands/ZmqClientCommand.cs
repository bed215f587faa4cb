using Ordo.CommandLine;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Commands;

/// <summary><c>ordo work zmq client P1 P2</c>: sends lines to a broker and shows what it publishes.</summary>
internal static class ZmqClientCommand
{
    public static Verb Create()
    {
        var inputs = VerbOptions.Port("The broker's port that takes lines.", "client_inputs");
        var outputs = VerbOptions.Port("The broker's port that publishes to all clients.", "client_outputs");
        var host = ZmqArguments.BrokerHost();
        var verb = new Verb(
            "client",
            "Reads lines and sends them to a broker; shows what the broker publishes. 'isprime N' and 'gcd A B' are requests, every other line is for all clients. Ctrl-C ends it. Exit code 1 when the input ended and something of it was not taken.",
            "ordo work zmq client 5000 5001",
            "echo isprime 11 | ordo work zmq client 5000 5001"
        )
        {
            inputs,
            outputs,
            host,
        };
        verb.SetAction(parsed =>
            Run(
                ZmqEndpoint.Tcp(parsed.GetRequiredValue(host), parsed.GetRequiredValue(inputs)),
                ZmqEndpoint.Tcp(parsed.GetRequiredValue(host), parsed.GetRequiredValue(outputs))
            )
        );
        return verb;
    }

    private static int Run(string inputs, string outputs)
    {
        LibzmqLibrary.Require();
        var console = new ClientConsole(
            Console.Out,
            isTerminal: !Console.IsInputRedirected && !Console.IsOutputRedirected
        );
        using var client = new ClientHost(
            inputs,
            outputs,
            StandardInput.Reader,
            console,
            ErrorLine.Tell,
            TimeProvider.System
        );
        using var stop = new StopSignals(client.Stop);
        client.Run();
        if (client.IsStopped)
        {
            Console.Out.WriteLine("Terminating client");
            return 0;
        }

        return client.HasFailed ? CommandException.Failed : 0;
    }
}
