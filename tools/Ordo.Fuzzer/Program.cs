using System.Collections.Concurrent;
using System.CommandLine;
using Ordo.Fuzzer;

const string AllTargets = "all";

var targetNames = new Argument<string[]>("targets")
{
    Description = "The code to test.",
    Arity = ArgumentArity.OneOrMore,
};
targetNames.AcceptOnlyFromAmong([AllTargets, .. TargetDefinition.All.Select(target => target.Name)]);
var seconds = new Option<int>("--seconds")
{
    Description = "How long to fuzz each target.",
    DefaultValueFactory = _ => 600,
};
var jobs = new Option<int>("--jobs")
{
    Description = "How many targets to fuzz at once.",
    DefaultValueFactory = _ => 1,
};
var saveCorpus = new Option<bool>("--save-corpus") { Description = "Replace the corpus after a run without findings." };
var replay = new Option<FileInfo[]>("--replay")
{
    Description = "Run these inputs instead of fuzzing.",
    AllowMultipleArgumentsPerToken = true,
}.AcceptExistingOnly();
var worker = new Option<bool>(AflRun.WorkerOption) { Hidden = true };

var command = new RootCommand("Fuzzes parsers and the state machine. Run this program with ./test fuzz.")
{
    targetNames,
    seconds,
    jobs,
    saveCorpus,
    replay,
    worker,
};
command.SetAction(arguments =>
{
    var names = arguments.GetRequiredValue(targetNames);
    var targets = TargetDefinition
        .All.Where(target => names.Contains(AllTargets) || names.Contains(target.Name))
        .ToList();
    if (arguments.GetValue(worker))
    {
        AflRun.RunWorker(targets[0].Create());
        return 0;
    }

    if (arguments.GetValue(replay) is [_, ..] files)
    {
        return targets.Max(target => Replay(target, files));
    }

    if (arguments.GetValue(seconds) < 1 || arguments.GetValue(jobs) < 1)
    {
        Console.Error.WriteLine("Invalid --seconds or --jobs. Use a number of at least 1.");
        return 2;
    }

    var results = Partitioner
        .Create(targets, EnumerablePartitionerOptions.NoBuffering)
        .AsParallel()
        .AsOrdered()
        .WithDegreeOfParallelism(Math.Min(arguments.GetValue(jobs), targets.Count))
        .Select(target => new AflRun(target).Run(arguments.GetValue(seconds), arguments.GetValue(saveCorpus)))
        .ToList();
    FuzzResult.PrintTable(results);
    return results.Max(result => result.ExitCode);
});
var parsed = command.Parse(args);
var commandExitCode = await parsed.InvokeAsync();
return parsed.Errors.Count > 0 ? 2 : commandExitCode;

static int Replay(TargetDefinition definition, FileInfo[] files)
{
    using var target = definition.Create();
    var exitCode = 0;
    foreach (var file in files)
    {
        Console.WriteLine($"Replaying {file.Name}");
        var failure = target.FindFailure(File.ReadAllBytes(file.FullName));
        Console.WriteLine(failure?.ToString() ?? "The input passes.");
        exitCode = failure is null ? exitCode : 1;
    }

    return exitCode;
}
