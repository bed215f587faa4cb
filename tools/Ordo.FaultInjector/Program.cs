using System.CommandLine;
using System.ComponentModel;
using Ordo.FaultInjector;
using Ordo.FaultInjector.Hostile;

var seed = RangeOption.Create(
    "--seed",
    "Chooses the schedule. The default is random.",
    defaultValue: null,
    min: 0,
    max: int.MaxValue
);
var seconds = RangeOption.Create("--seconds", "How long to start new rounds.", defaultValue: 120, min: 1, max: 3_600);
var soak = new Option<bool>("--soak")
{
    Description = "Add a heavy load and backups, inject faults only once per minute, and chart the members' resources.",
};
var members = RangeOption.Create(
    "--members",
    "The initial number of members.",
    defaultValue: Cluster.MinMembers,
    Cluster.MinMembers,
    Cluster.MaxMembers
);
var backend = new Option<Backend>("--backend")
{
    Description = "The log backend. The default is raft.",
    HelpName = "raft|etcd",
}.AcceptOnlyFromAmong("raft", "etcd");
var only = new Option<string[]>("--only")
{
    Description = $"Use only these faults and operations: {string.Join(", ", Schedule.ActionNames)}.",
    HelpName = "NAME ...",
    AllowMultipleArgumentsPerToken = true,
}.AcceptOnlyFromAmong([.. Schedule.ActionNames]);
var executable = new Option<FileInfo>("--ordo")
{
    Description = "The executable to test. By default, the tool builds one from the sources.",
    HelpName = "FILE",
}.AcceptExistingOnly();
var upgradeFrom = new Option<FileInfo>("--upgrade-from")
{
    Description = "Start with this older executable, and upgrade in the first round.",
    HelpName = "FILE",
}.AcceptExistingOnly();
var output = new Option<DirectoryInfo>("--output")
{
    Description = "A new or empty directory for the report. The default is a new one in artifacts/faults.",
    HelpName = "DIR",
};

var command = new RootCommand(
    "Injects faults into a real cluster, and checks what its clients saw. Run this program with ./test faults."
)
{
    seed,
    seconds,
    soak,
    backend,
    members,
    only,
    executable,
    upgradeFrom,
    output,
    InjectedBugsCommand.Create(),
    HostileCommand.Create(seed, backend, executable, BuildOrdo),
};
command.SetAction(arguments => Sandbox.IsInside ? Run(arguments) : EnterSandbox(arguments));

var parsed = command.Parse(args);
if (parsed.Errors.Count > 0)
{
    return Fail($"{parsed.Errors[0].Message}\nSee ./test faults --help.");
}

try
{
    return parsed.Invoke(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
}
catch (Exception error)
    when (error
            is InvalidOperationException
                or IOException
                or Win32Exception
                or TestSetupException
                or UnauthorizedAccessException
    )
{
    return Fail(error.Message);
}

int EnterSandbox(ParseResult arguments)
{
    if (arguments.GetValue(output) is { } directory && !IsNewOrEmpty(directory))
    {
        return Fail($"Invalid --output '{directory}'. Use a new or empty directory.");
    }

    if (arguments.GetValue(soak) && (arguments.GetResult(only) ?? arguments.GetResult(upgradeFrom)) is not null)
    {
        return Fail("A soak has its own schedule. Remove --only and --upgrade-from, or remove --soak.");
    }

    Sandbox.RequirePrerequisites(arguments.GetValue(backend));

    // A file that cannot run is a mistake in the options, and must not look like a member that crashes.
    foreach (var file in new[] { executable, upgradeFrom }.Select(arguments.GetValue).OfType<FileInfo>())
    {
        TestChildProcess.RunCheckedAsync(file.FullName, "--version").GetAwaiter().GetResult();
    }

    return Sandbox.Run(arguments.GetValue(executable) is null ? [.. args, executable.Name, BuildOrdo()] : args);
}

int Run(ParseResult arguments)
{
    var chosenSeed = arguments.GetResult(seed) is null ? Random.Shared.Next() : arguments.GetValue(seed);
    var options = new RunOptions(
        chosenSeed,
        arguments.GetValue(seconds),
        arguments.GetValue(soak),
        arguments.GetValue(backend),
        arguments.GetValue(members),
        arguments.GetValue(only) ?? [],
        arguments.GetRequiredValue(executable).FullName,
        arguments.GetValue(upgradeFrom)?.FullName,
        arguments.GetValue(output)?.FullName
            ?? Repository.CreateArtifactsDirectory($"faults/{DateTime.UtcNow:yyyyMMdd-HHmmss}-{chosenSeed}")
    );
    Directory.CreateDirectory(options.OutputDirectory);
    Console.WriteLine(
        $"Starting {options.MemberCount} members with seed {options.Seed}. Logs: {options.OutputDirectory}"
    );
    return FaultRun.ExecuteAsync(options).GetAwaiter().GetResult() ? 0 : 1;
}

static bool IsNewOrEmpty(DirectoryInfo directory) =>
    directory.Exists ? !directory.EnumerateFileSystemInfos().Any() : !File.Exists(directory.FullName);

// The native executable is the one that is released. It also restarts many times faster than the JIT build.
static string BuildOrdo()
{
    Console.WriteLine("Building the native ordo executable. The first build takes a few minutes.");
    return NativeBuild.PublishAsync(Repository.CreateArtifactsDirectory("faults/build")).GetAwaiter().GetResult();
}

static int Fail(string message)
{
    Console.Error.WriteLine($"faults: {message}");
    return 2;
}
