using System.Globalization;
using System.Net;
using System.Text.Json;
using Grpc.Core;
using Ordo.CommandLine;
using Ordo.Workers.Grpc;

namespace Ordo.Workers.Benchmarks;

/// <summary>
/// <c>dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- grpc</c>: how many answers one stream of isprime
/// gives.
/// </summary>
internal static class BenchGrpcCommand
{
    private static readonly TimeSpan DefaultTime = TimeSpan.FromSeconds(3);

    /// <summary>Long enough for the compiler to have seen what is hot; a short measurement has a short one.</summary>
    private static readonly TimeSpan LongestWarmUp = TimeSpan.FromSeconds(2);

    /// <summary>Builds the verb.</summary>
    public static Verb Create()
    {
        var seconds = VerbOptions.Seconds(
            "--seconds",
            "How long it is measured, behind as long a time that is not counted, two seconds at most. Default 3.",
            0.1,
            600
        );
        var server = VerbOptions.AddressOption(
            "--server",
            "The server that is asked. Without it, one in this process."
        );
        var json = VerbOptions.Json();
        var verb = new Verb(
            "grpc",
            "Measures how many answers one stream of isprime gives over gRPC.",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- grpc",
            "dotnet run -c Release --project tools/Ordo.Workers.Benchmarks -- grpc --server 127.0.0.1:7720 --seconds 10 --json"
        )
        {
            seconds,
            server,
            json,
        };
        verb.SetAction(
            async (parsed, _) =>
            {
                using var stop = new StopSignals();
                return await RunAsync(
                    parsed.GetValue(server),
                    parsed.GetValue(seconds) ?? DefaultTime,
                    parsed.GetValue(json),
                    parsed.InvocationConfiguration.Output,
                    stop.Token
                );
            }
        );
        return verb;
    }

    private static async Task<int> RunAsync(
        HostAndPort? server,
        TimeSpan time,
        bool json,
        TextWriter output,
        CancellationToken stop
    )
    {
        try
        {
            await using var own = server is null
                ? await GrpcServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0), stop)
                : null;
            var asked = server ?? new HostAndPort($"{IPAddress.Loopback}", own!.Port);
            var perSecond = await IsPrimeLoad.RunAsync(
                asked.ToUri(),
                time < LongestWarmUp ? time : LongestWarmUp,
                time,
                stop
            );
            output.WriteLine(
                json
                    ? JsonSerializer.Serialize(new { answersPerSecond = Math.Round(perSecond) })
                    : string.Create(CultureInfo.InvariantCulture, $"{perSecond:F0} answers/s over one stream")
            );
            return 0;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return CommandException.Failed;
        }
        catch (RpcException failure)
        {
            throw new CommandException(GrpcSession.Explain(failure));
        }
    }
}
