using Ordo.CommandLine;
using Ordo.Workers.Core.Broker;
using Ordo.Workers.ZeroMq;

namespace Ordo.Workers.Commands;

/// <summary><c>ordo work zmq primer P3 P4</c> and <c>ordo work zmq gcd P3 P4</c>: the workers of a broker.</summary>
internal static class ZmqWorkerCommand
{
    /// <summary>Builds the verb of the workers that know primes.</summary>
    public static Verb CreatePrimer() => Create("primer", "isprime N", Keyword.IsPrime);

    /// <summary>Builds the verb of the workers that know greatest common divisors.</summary>
    public static Verb CreateGcd() => Create("gcd", "gcd A B", Keyword.Gcd);

    private static Verb Create(string name, string request, Keyword keyword)
    {
        var inputs = VerbOptions.Port("The broker's port that gives requests.", "worker_inputs");
        var outputs = VerbOptions.Port("The broker's port that takes answers.", "worker_outputs");
        var host = ZmqArguments.BrokerHost();
        var verb = new Verb(
            name,
            $"Runs a worker that answers the requests '{request}' of a broker. Ctrl-C ends it.",
            $"ordo work zmq {name} 5002 5003"
        )
        {
            inputs,
            outputs,
            host,
        };
        verb.SetAction(parsed =>
            Run(
                ZmqEndpoint.Tcp(parsed.GetRequiredValue(host), parsed.GetRequiredValue(inputs)),
                ZmqEndpoint.Tcp(parsed.GetRequiredValue(host), parsed.GetRequiredValue(outputs)),
                keyword
            )
        );
        return verb;
    }

    private static int Run(string inputs, string outputs, Keyword keyword)
    {
        LibzmqLibrary.Require();
        using var worker = new WorkerHost(inputs, outputs, keyword, ErrorLine.Tell, TimeProvider.System);
        using var stop = new StopSignals(worker.Stop);
        worker.Run();
        Console.Out.WriteLine("Terminating worker");
        return 0;
    }
}
