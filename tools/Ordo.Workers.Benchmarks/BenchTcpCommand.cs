using System.Net.Sockets;
using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Workers.Benchmarks;

/// <summary>
/// <c>dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- tcp</c>: answers a second of a prime server over
/// TCP.
/// </summary>
internal static class BenchTcpCommand
{
    private const int DefaultConnectionCount = 64;
    private const int DefaultPipelineDepth = 64;

    /// <summary>Builds the verb.</summary>
    public static CliCommand Create()
    {
        var connections = CliOptions.IntegerOption(
            "--connections",
            $"How many clients ask at once. Default {DefaultConnectionCount}.",
            1,
            TcpLoadGenerator.MaxConnections
        );
        var depth = CliOptions.IntegerOption(
            "--depth",
            $"How many numbers a client sends before it waits for their answers. Default {DefaultPipelineDepth}.",
            1,
            TcpLoadGenerator.MaxPipelineDepth
        );
        var seconds = CliOptions.SecondsOption("--seconds", "How long it is measured. Default 3.", 0.1, 600);
        var server = CliOptions.AddressOption(
            "--server",
            "Measure this server, which needs as many workers as there are connections, instead of one in this process."
        );
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "tcp",
            "Measures answers a second over TCP: each client sends numbers with a new line behind each, and checks every answer.",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- tcp",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- tcp --connections 64 --seconds 10 --json",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- tcp --connections 3 --server 127.0.0.1:7700"
        )
        {
            connections,
            depth,
            seconds,
            server,
            json,
        };
        command.SetAction(
            (parseResult, _) =>
                RunAsync(
                    new TcpLoadGenerator(
                        (int)(parseResult.GetValue(connections) ?? DefaultConnectionCount),
                        (int)(parseResult.GetValue(depth) ?? DefaultPipelineDepth),
                        parseResult.GetValue(seconds) ?? TimeSpan.FromSeconds(3)
                    ),
                    parseResult.GetValue(server),
                    parseResult.GetValue(json),
                    parseResult.InvocationConfiguration.Output
                )
        );
        return command;
    }

    private static async Task<int> RunAsync(TcpLoadGenerator load, HostAndPort? server, bool json, TextWriter output)
    {
        using var shutdown = new ShutdownSignals();
        double perSecond;
        try
        {
            perSecond = server is null
                ? await load.RunAgainstInProcessServerAsync(shutdown.ShutdownToken)
                : await load.RunAsync(server, shutdown.ShutdownToken);
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.ConnectionRefused)
        {
            throw new CommandException(
                $"no server answers at {server}: start one with 'ordo work tcp {server?.Port} --workers {load.ConnectionCount}'."
            );
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            throw new CommandException($"{server?.ToString() ?? "the server"}: {failure.Message}");
        }
        catch (OperationCanceledException)
        {
            return CommandException.FailureExitCode;
        }

        output.WriteLine(
            json
                ? JsonSerializer.Serialize(
                    new
                    {
                        connections = load.ConnectionCount,
                        depth = load.PipelineDepth,
                        responsesPerSecond = Math.Round(perSecond),
                    }
                )
                : $"tcp: {perSecond:F0} answers/s over {load.ConnectionCount} connections, {load.PipelineDepth} numbers at a time"
        );
        return 0;
    }
}
