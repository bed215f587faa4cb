using System.Globalization;
using System.Net;
using System.Text.Json;
using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Workers.Grpc;

namespace Ordo.Workers.Benchmarks;

/// <summary>Measures the throughput of one <c>isprime</c> gRPC stream.</summary>
internal static class BenchGrpcCommand
{
    private static readonly TimeSpan DefaultDuration = TimeSpan.FromSeconds(3);

    /// <summary>Enough time for the JIT compiler to optimize hot code. Shorter runs use a shorter warm-up.</summary>
    private static readonly TimeSpan MaxWarmUpDuration = TimeSpan.FromSeconds(2);

    public static CliCommand Create()
    {
        var seconds = CliOptions.SecondsOption(
            "--seconds",
            "Duration of the measurement, after a warm-up of up to two seconds. Default 3.",
            0.1,
            600
        );
        var server = CliOptions.AddressOption("--server", "The server to measure. Default: an in-process server.");
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "grpc",
            "Measure the responses per second on one isprime gRPC stream.",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- grpc",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- grpc --server 127.0.0.1:7720 "
                + "--seconds 10 --json"
        )
        {
            seconds,
            server,
            json,
        };
        command.SetAction(
            async (parseResult, _) =>
            {
                using var shutdown = new ShutdownSignals();
                return await RunAsync(
                    parseResult.GetValue(server),
                    parseResult.GetValue(seconds) ?? DefaultDuration,
                    parseResult.GetValue(json),
                    parseResult.InvocationConfiguration.Output,
                    shutdown.ShutdownToken
                );
            }
        );
        return command;
    }

    private static async Task<int> RunAsync(
        HostAndPort? server,
        TimeSpan duration,
        bool json,
        TextWriter output,
        CancellationToken stop
    )
    {
        try
        {
            await using var localServer = server is null
                ? await GrpcServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0), stop)
                : null;
            var target = server ?? new HostAndPort($"{IPAddress.Loopback}", localServer!.Port);
            var perSecond = await GrpcLoadGenerator.RunAsync(
                target.ToUri(),
                duration < MaxWarmUpDuration ? duration : MaxWarmUpDuration,
                duration,
                stop
            );
            output.WriteLine(
                json
                    ? JsonSerializer.Serialize(new { responsesPerSecond = Math.Round(perSecond) })
                    : string.Create(CultureInfo.InvariantCulture, $"{perSecond:F0} responses/s over one stream")
            );
            return 0;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return CommandException.FailureExitCode;
        }
        catch (RpcException failure)
        {
            throw new CommandException(InteractiveGrpcClient.FormatError(failure));
        }
    }
}
