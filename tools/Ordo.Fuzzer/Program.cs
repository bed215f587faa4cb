using System.CommandLine;
using Ordo.Fuzzer;

var targetName = new Argument<string>("target") { Description = "The code to test." };
targetName.AcceptOnlyFromAmong([.. FuzzTarget.All.Select(target => target.Name)]);
var seconds = new Option<int>("--seconds") { Description = "How long to fuzz.", DefaultValueFactory = _ => 600 };
var saveCorpus = new Option<bool>("--save-corpus") { Description = "Replace the corpus after a run without findings." };
var replay = new Option<FileInfo>("--replay")
{
    Description = "Run one input instead of fuzzing.",
}.AcceptExistingOnly();
var worker = new Option<bool>(AflRun.WorkerOption) { Hidden = true };

var command = new RootCommand("Fuzzes a parser or the state machine. Run this program with ./test fuzz.")
{
    targetName,
    seconds,
    saveCorpus,
    replay,
    worker,
};
command.SetAction(arguments =>
{
    var target = FuzzTarget.Get(arguments.GetRequiredValue(targetName));
    if (arguments.GetValue(worker))
    {
        AflRun.RunWorker(target);
        return 0;
    }

    if (arguments.GetValue(replay) is { } file)
    {
        var failure = target.FindFailure(File.ReadAllBytes(file.FullName));
        Console.WriteLine(failure?.ToString() ?? "The input passes.");
        return failure is null ? 0 : 1;
    }

    if (arguments.GetValue(seconds) < 1)
    {
        Console.Error.WriteLine("Invalid --seconds. Use a number of at least 1.");
        return 2;
    }

    return new AflRun(target).Run(arguments.GetValue(seconds), arguments.GetValue(saveCorpus));
});
return await command.Parse(args).InvokeAsync();
