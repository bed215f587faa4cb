using System.Collections.Concurrent;
using System.CommandLine;
using Ordo.Systems.Simulator.Shared;

var system = new Argument<string>("system") { Description = "The system to simulate." };
system.AcceptOnlyFromAmong([.. Scenario.All.Select(scenario => scenario.Name)]);
var seeds = new Option<ushort>("--seeds") { Description = "How many seeds to run.", DefaultValueFactory = _ => 1000 };
var seed = new Option<uint?>("--seed") { Description = "The first seed. Without --seeds, it runs alone with a trace." };
var simulate = new Command("simulate", "Runs a system through random faults.") { system, seeds, seed };
simulate.SetAction(parseResult =>
{
    var scenario = Scenario.All.Single(candidate => candidate.Name == parseResult.GetValue(system));
    var isTraced = parseResult.GetValue(seed) is not null && parseResult.GetResult(seeds) is null or { Implicit: true };
    return Run(
        scenario,
        parseResult.GetValue(seed) ?? 1,
        isTraced ? 1 : parseResult.GetValue(seeds),
        isTraced ? Console.Out : null
    );
});
return await new RootCommand { simulate }
    .Parse(args)
    .InvokeAsync();

static int Run(Scenario scenario, long firstSeed, int count, TextWriter? trace)
{
    var failures = new ConcurrentDictionary<long, string>();
    var completedCount = 0;
    Parallel.For(
        firstSeed,
        firstSeed + count,
        new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount },
        seed =>
        {
            try
            {
                scenario.Run((ulong)seed, trace);
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                failures[seed] = error is InvariantViolationException ? error.Message : error.ToString();
            }

            if (Interlocked.Increment(ref completedCount) is var completed && completed % 1000 == 0)
            {
                Console.Error.WriteLine($"{completed} of {count} seeds");
            }
        }
    );
    foreach (var (seed, message) in failures.OrderBy(failure => failure.Key).Take(10))
    {
        Console.WriteLine($"Seed {seed}: {message}");
        Console.WriteLine($"  Replay it with: ./test simulate {scenario.Name} --seed {seed}");
    }

    Console.WriteLine($"{scenario.Name}: {count - failures.Count} seeds passed, {failures.Count} failed");
    return failures.IsEmpty ? 0 : 1;
}
