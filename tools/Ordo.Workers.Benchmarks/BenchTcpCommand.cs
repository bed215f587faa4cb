using System.Net.Sockets;
using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Workers.Benchmarks;

/// <summary>Measures the throughput of the TCP prime server.</summary>
internal static class BenchTcpCommand
{
    private const int DefaultConnectionCount = 64;
    private const int DefaultPipelineDepth = 64;

    public static CliCommand Create()
    {
        var connections = CliOptions.IntegerOption(
            "--connections",
            $"Number of concurrent clients. Default {DefaultConnectionCount}.",
            1,
            TcpLoadGenerator.MaxConnections
        );
        var depth = CliOptions.IntegerOption(
            "--depth",
            $"How many numbers a client sends before it waits for their answers. Default {DefaultPipelineDepth}.",
            1,
            TcpLoadGenerator.MaxPipelineDepth
        );
        var seconds = CliOptions.SecondsOption("--seconds", "Duration of the measurement. Default 3.", 0.1, 600);
        var server = CliOptions.AddressOption(
            "--server",
            "The server to measure, which needs one worker per connection. Default: an in-process server."
        );
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "tcp",
            "Measure responses per second over TCP. Each client sends one number per line and checks every response.",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- tcp",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- tcp --connections 64 --seconds 10 --json",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- tcp --connections 3 --server "
                + "127.0.0.1:7700"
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
                $"cannot connect to {server}. "
                    + $"Start a server with 'ordo work tcp {server?.Port} --workers {load.ConnectionCount}'."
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
                : $"tcp: {perSecond:F0} responses/s over {load.ConnectionCount} connections, {load.PipelineDepth} "
                    + "numbers at a time"
        );
        return 0;
    }
}
