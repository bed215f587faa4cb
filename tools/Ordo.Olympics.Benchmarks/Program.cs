using System.Globalization;
using Ordo.Olympics.Benchmarks;

// Kills each server of a running `ordo olympics up` in turn, and prints the downtime that clients saw.
using var benchmark = new FailoverBenchmark(dispatcher: "127.0.0.1:9000", secret: "3f7ec58a7fb3617730d1d458de624044");
await foreach (var (server, downtime) in benchmark.RunAsync(CancellationToken.None))
{
    Console.Out.WriteLine(
        string.Create(
            CultureInfo.InvariantCulture,
            $"{server} killed: the longest downtime was {downtime.TotalSeconds:F2} s."
        )
    );
}
