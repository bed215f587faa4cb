using Ordo.CommandLine;
using Ordo.Workers.Grpc;

namespace Ordo.Workers.Commands;

/// <summary>Implements <c>ordo work grpc-client HOST:PORT</c>, which runs an interactive gRPC client.</summary>
internal static class GrpcClientCommand
{
    public static CliCommand Create()
    {
        var server = CliOptions.AddressArgument("server", "The address of the server.");
        var timeout = ResponseTimeoutOption.Create();
        var command = new CliCommand(
            "grpc-client",
            "Send commands from standard input to a gRPC text server. The commands are 'reverse <text>', "
                + "'split <text>', 'isprime <number> …' and 'exit'. Entering 'exit' ends the client with exit code "
                + "0. If the input ends without 'exit' and any command failed, the exit code is 1.",
            "ordo work grpc-client 127.0.0.1:7720",
            "echo 'isprime 2 10 5555 14567' | ordo work grpc-client 127.0.0.1:7720"
        )
        {
            server,
            timeout,
        };
        command.SetAction(
            async (parseResult, _) =>
            {
                using var shutdown = new ShutdownSignals();
                using var session = new InteractiveGrpcClient(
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
