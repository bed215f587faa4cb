using Ordo.CommandLine;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Text;

/// <summary>The command <c>ordo systems text client</c>.</summary>
internal static class TextClientCommand
{
    public static CliCommand Create()
    {
        var server = CliOptions.AddressArgument("server", "The address of the server.");
        var timeout = ResponseTimeoutOption.Create();
        var command = new CliCommand(
            "client",
            "Sends commands from standard input to a gRPC text server. The commands are 'reverse <text>', "
                + "'split <text>', 'isprime <number> …' and 'exit'. Entering 'exit' ends the client with exit code "
                + "0. If the input ends without 'exit' and any command failed, the exit code is 1.",
            "ordo systems text client 127.0.0.1:5555",
            "echo 'isprime 2 10 5555 14567' | ordo systems text client 127.0.0.1:5555"
        )
        {
            server,
            timeout,
        };
        command.SetAction(
            async (parseResult, _) =>
            {
                using var shutdown = new ShutdownSignals();
                using var session = new TextClient(
                    parseResult.GetRequiredValue(server),
                    StandardInput.Reader,
                    Console.Out,
                    StandardError.WriteLine,
                    parseResult.GetValue(timeout) ?? ResponseTimeoutOption.Default
                );
                return await session.RunAsync(shutdown.ShutdownToken) ? 0 : CommandException.FailureExitCode;
            }
        );
        return command;
    }
}
