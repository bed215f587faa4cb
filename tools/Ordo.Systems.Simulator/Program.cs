using System.Collections.Concurrent;
using System.CommandLine;
using Ordo.Systems.Simulator.Diagrams;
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
    var recording = isTraced ? new Recording(Console.Out) : null;
    return Run(scenario, parseResult.GetValue(seed) ?? 1, isTraced ? 1 : parseResult.GetValue(seeds), recording);
});

var shownSystem = new Argument<string?>("system")
{
    Description = "The system whose random run to show. Without it, the page has the examples of all systems.",
    Arity = ArgumentArity.ZeroOrOne,
};
shownSystem.AcceptOnlyFromAmong([.. Scenario.All.Select(scenario => scenario.Name)]);
var shownSeed = new Option<uint?>("--seed") { Description = "The seed of that run." };
var output = new Option<string>("--out")
{
    Description = "The file to write.",
    DefaultValueFactory = _ => "artifacts/diagrams.html",
};
var diagrams = new Command("diagrams", "Writes a page that shows runs as space-time diagrams.")
{
    shownSystem,
    shownSeed,
    output,
};
diagrams.SetAction(parseResult =>
{
    var (name, seed) = (parseResult.GetValue(shownSystem), parseResult.GetValue(shownSeed));
    if ((name is null) != (seed is null))
    {
        Console.Error.WriteLine(
            "Give both a system and a seed, as in './test diagrams primary --seed 4711', or neither."
        );
        return 2;
    }

    var page = DiagramPage.Create(seed is null ? Example.All : [CreateRandomRun(name!, seed.Value)]);
    return WritePage(Path.GetFullPath(parseResult.GetRequiredValue(output)), page);
});
return await new RootCommand { simulate, diagrams }
    .Parse(args)
    .InvokeAsync();

static Example CreateRandomRun(string system, uint seed) =>
    new(
        system,
        $"{system}, seed {seed}",
        "This run has random requests and faults. If a checker fails, the last step says why.",
        recording =>
        {
            var failure = Scenario.All.Single(scenario => scenario.Name == system).FindFailure(seed, recording);
            Console.WriteLine(failure is null ? $"Seed {seed} passed." : $"Seed {seed} failed. {failure}");
        }
    );

static int WritePage(string path, string page)
{
    try
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path) ?? path);
        File.WriteAllText(path, page);
    }
    catch (Exception error) when (error is IOException or UnauthorizedAccessException)
    {
        Console.Error.WriteLine($"Cannot write the page. {error.Message} Choose another file with --out.");
        return 1;
    }

    Console.WriteLine($"Open {new Uri(path).AbsoluteUri} in a browser.");
    return 0;
}

static int Run(Scenario scenario, long firstSeed, int count, Recording? recording)
{
    var failures = new ConcurrentDictionary<long, string>();
    var completedCount = 0;
    Parallel.For(
        firstSeed,
        firstSeed + count,
        new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount },
        seed =>
        {
            if (scenario.FindFailure((ulong)seed, recording) is { } failure)
            {
                failures[seed] = failure;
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
        Console.WriteLine($"  Draw it with: ./test diagrams {scenario.Name} --seed {seed}");
    }

    Console.WriteLine($"{scenario.Name}: {count - failures.Count} seeds passed, {failures.Count} failed");
    return failures.IsEmpty ? 0 : 1;
}
