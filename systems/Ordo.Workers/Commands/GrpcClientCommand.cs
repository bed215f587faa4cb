using Ordo.CommandLine;
using Ordo.Workers.Grpc;

namespace Ordo.Workers.Commands;

/// <summary><c>ordo work grpc-client HOST:PORT</c>: the interactive client.</summary>
internal static class GrpcClientCommand
{
    public static CliCommand Create()
    {
        var server = CliOptions.AddressArgument("server", "The server that is asked.");
        var command = new CliCommand(
            "grpc-client",
            "Reads lines and asks the server: reverse <text>, split <text>, isprime <number> …, exit. It talks to servers of other implementations too. Exit code 1 when the input ended, other than by exit, and a line of it has no answer.",
            "ordo work grpc-client 127.0.0.1:7720",
            "echo 'isprime 2 10 5555 14567' | ordo work grpc-client 127.0.0.1:7720"
        )
        {
            server,
        };
        command.SetAction(
            async (parseResult, _) =>
            {
                using var shutdown = new ShutdownSignals();
                using var session = new InteractiveGrpcClient(
                    parseResult.GetRequiredValue(server),
                    StandardInput.Reader,
                    Console.Out,
                    StandardError.WriteLine
                );
                return await session.RunAsync(shutdown.ShutdownToken) ? 0 : CommandException.FailureExitCode;
            }
        );
        return command;
    }
}
