using System.Globalization;
using Ordo.Olympics.Benchmarks;

// Kills each server of a running `ordo olympics up`, one after the other, and tells how long callers waited.
using var benchmark = new FailoverBenchmark(dispatcher: "127.0.0.1:9000", secret: "3f7ec58a7fb3617730d1d458de624044");
await foreach (var (server, downtime) in benchmark.RunAsync(CancellationToken.None))
{
    Console.Out.WriteLine(
        string.Create(
            CultureInfo.InvariantCulture,
            $"{server} killed: nobody waited longer than {downtime.TotalSeconds:F2} s."
        )
    );
}
