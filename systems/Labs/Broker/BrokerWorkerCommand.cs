using Ordo.CommandLine;
using Ordo.Systems.Labs.Broker.Core;
using Ordo.Systems.Labs.Broker.ZeroMq;
using Ordo.Systems.Shared;

namespace Ordo.Systems.Labs.Broker;

/// <summary>The commands <c>primer</c> and <c>gcd</c>, which run the two kinds of worker.</summary>
internal static class BrokerWorkerCommand
{
    public static CliCommand CreatePrimeCommand() => Create("primer", "isprime N", RequestKeyword.IsPrimeKeyword);

    public static CliCommand CreateGcdCommand() => Create("gcd", "gcd A B", RequestKeyword.GcdKeyword);

    private static CliCommand Create(string name, string requestSyntax, RequestKeyword keyword)
    {
        var inputPort = CliOptions.PortArgument(
            "The broker's port that publishes requests to workers.",
            "worker_inputs"
        );
        var outputPort = CliOptions.PortArgument(
            "The broker's port that receives results from workers.",
            "worker_outputs"
        );
        var host = BrokerArguments.CreateBrokerHostOption();
        var command = new CliCommand(
            name,
            $"Runs a worker that handles '{requestSyntax}' requests from a broker. Press Ctrl-C to stop.",
            $"ordo systems broker {name} 5562 5563"
        )
        {
            inputPort,
            outputPort,
            host,
        };
        command.SetRunUntilShutdownAction(
            (parseResult, stop) =>
                RunAsync(
                    ZmqEndpoint.ForTcp(parseResult.GetRequiredValue(host), parseResult.GetRequiredValue(inputPort)),
                    ZmqEndpoint.ForTcp(parseResult.GetRequiredValue(host), parseResult.GetRequiredValue(outputPort)),
                    keyword,
                    stop
                )
        );
        return command;
    }

    private static async Task RunAsync(
        string inputEndpoint,
        string outputEndpoint,
        RequestKeyword keyword,
        CancellationToken stop
    )
    {
        LibzmqLoader.EnsureLoaded();
        using var worker = new BrokerWorker(
            inputEndpoint,
            outputEndpoint,
            keyword,
            StandardError.WriteLine,
            TimeProvider.System
        );
        await using var stopRegistration = stop.Register(worker.Stop);
        worker.Run();
        Console.Out.WriteLine("Terminating worker");
    }
}
