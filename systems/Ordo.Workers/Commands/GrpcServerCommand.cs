using System.Net;
using Ordo.CommandLine;
using Ordo.Workers.Grpc;

namespace Ordo.Workers.Commands;

/// <summary>
/// Implements <c>ordo work grpc PORT</c>, which serves the gRPC methods <c>reverse</c>, <c>split</c> and
/// <c>isprime</c>.
/// </summary>
internal static class GrpcServerCommand
{
    public static CliCommand Create()
    {
        var port = CliOptions.PortArgument("The port to listen on.");
        var host = ServerArguments.CreateHostOption();
        var command = new CliCommand(
            "grpc",
            "Serve the reverse, split and isprime operations over gRPC. Press Ctrl-C to stop.",
            "ordo work grpc 7720",
            "ordo work grpc 7720 --host 0.0.0.0"
        )
        {
            port,
            host,
        };
        command.SetAction(
            (parseResult, stop) =>
                RunAsync(
                    new IPEndPoint(parseResult.GetRequiredValue(host), parseResult.GetRequiredValue(port)),
                    parseResult.InvocationConfiguration.Output,
                    stop
                )
        );
        return command;
    }

    private static async Task<int> RunAsync(IPEndPoint address, TextWriter output, CancellationToken stop)
    {
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var signals = new ShutdownSignals(() => stopped.TrySetResult());
        await using var stopRegistration = stop.Register(() => stopped.TrySetResult());
        await using var server = await GrpcServer.StartAsync(address, stop);
        StandardError.WriteLine(
            $"The gRPC server listens on {address}. Connect with 'ordo work grpc-client {address}'."
        );
        await stopped.Task;
        output.WriteLine("Shutting down");
        output.Flush();
        return 0;
    }
}
