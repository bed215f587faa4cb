using System.CommandLine;
using Ordo.MutationTester;

var targetName = new Argument<string>("target") { Description = "The code to mutate." };
targetName.AcceptOnlyFromAmong([.. MutationTarget.All.Select(target => target.Name)]);
var sample = new Option<int?>("--sample") { Description = "Test only this many randomly chosen mutants." };
var seed = new Option<int>("--seed") { Description = "The seed of the sample.", DefaultValueFactory = _ => 1 };
var retest = new Option<bool>("--retest") { Description = "Test only the mutants that survived the last run." };
var tests = new Option<string[]>("--tests")
{
    Description = "Run the tests whose names contain one of these texts, instead of the fast tests.",
    AllowMultipleArgumentsPerToken = true,
};

var command = new RootCommand("Runs mutation tests with Stryker. Run this program with ./test mutate.")
{
    targetName,
    sample,
    seed,
    retest,
    tests,
};
command.SetAction(arguments =>
{
    var sampleSize = arguments.GetValue(sample);
    if (sampleSize < 1)
    {
        Console.Error.WriteLine("Invalid --sample. Use a number of at least 1.");
        return 2;
    }

    if (sampleSize is not null && arguments.GetValue(retest))
    {
        Console.Error.WriteLine("--retest uses the sample of the last run. Leave out --sample.");
        return 2;
    }

    var target = MutationTarget.All.Single(target => target.Name == arguments.GetValue(targetName));
    var run = new MutationRun(target, arguments.GetValue(tests) ?? []);
    try
    {
        PrintResults(arguments.GetValue(retest) ? run.Retest() : run.Test(sampleSize, arguments.GetValue(seed)));
        return 0;
    }
    catch (InvalidOperationException failure)
    {
        Console.Error.WriteLine(failure.Message);
        return 1;
    }
});
var parsed = command.Parse(args);
var commandExitCode = await parsed.InvokeAsync();
return parsed.Errors.Count > 0 ? 2 : commandExitCode;

static void PrintResults(List<Mutant> mutants)
{
    foreach (var mutant in mutants.Where(mutant => mutant.Status != MutantStatus.Killed))
    {
        Console.WriteLine(mutant);
    }

    var counts = mutants.CountBy(mutant => mutant.Status).OrderByDescending(count => count.Value);
    Console.WriteLine(string.Join(", ", counts.Select(count => $"{count.Key}: {count.Value}")));
    var killed = mutants.Count(mutant => mutant.Status == MutantStatus.Killed);
    Console.WriteLine($"Killed {killed} of {mutants.Count} mutants ({100.0 * killed / mutants.Count:F1}%).");
}
