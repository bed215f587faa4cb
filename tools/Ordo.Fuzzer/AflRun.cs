using System.Globalization;
using Ordo.TestKit;

namespace Ordo.Fuzzer;

/// <summary>One run of AFL++ against an instrumented copy of this program.</summary>
/// <remarks>The current directory must be the root of the repository.</remarks>
internal sealed class AflRun(TargetDefinition definition)
{
    public const string WorkerOption = "--worker";

    private const int MaxInputBytes = 8 * 1024;
    private const int HangTimeoutMs = 20_000;
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(30);

    /// <summary>SharpFuzz numbers the branches with a static generator.</summary>
    private static readonly Lock InstrumentationLock = new();

    private readonly string _directory = Path.Combine(
        "artifacts",
        "fuzz",
        $"{definition.Name}-{DateTime.UtcNow:yyyyMMdd-HHmmss}"
    );

    /// <summary>Runs the inputs that AFL++ sends, in a child process that is replaced if it hangs or dies.</summary>
    public static void RunWorker(FuzzTarget target) =>
        SharpFuzz.Fuzzer.OutOfProcess.Run(stream =>
        {
            using var input = new MemoryStream();
            stream.CopyTo(input);
            target.Run(input.ToArray());
        });

    public FuzzResult Run(int seconds, bool savesCorpus)
    {
        Console.WriteLine($"Fuzzing {definition.Name} for {seconds} s in {_directory}");
        var corpus = new CorpusFile(".", definition.Name);
        string inputs;
        using (var target = definition.Create())
        {
            inputs = WriteInputs(target.CreateSeeds().Concat(corpus.Read()));

            // AFL++ would merely skip an initial input that fails.
            var failing = Directory
                .GetFiles(inputs)
                .Where(file => target.FindFailure(File.ReadAllBytes(file)) is not null)
                .ToList();
            if (failing.Count > 0)
            {
                return new FuzzResult(definition.Name, failing, Statistics: null);
            }
        }

        var statistics = TryRunAflAsync(inputs, seconds).GetAwaiter().GetResult()
            ? new AflStatistics(ReadStatistic("run_time"), ReadStatistic("execs_done"), ReadStatistic("edges_found"))
            : null;
        var result = new FuzzResult(definition.Name, ListFindings(), statistics);
        if (savesCorpus && result.ExitCode == 0)
        {
            // AFL++ marks an input as redundant if smaller or faster inputs cover all of its edges.
            var redundant = ListOutput("queue/.state/redundant_edges").Select(Path.GetFileName);
            corpus.Write(ListOutput("queue").ExceptBy(redundant, Path.GetFileName).Select(File.ReadAllBytes));
        }

        return result;
    }

    private string WriteInputs(IEnumerable<byte[]> inputs)
    {
        var directory = Directory.CreateDirectory(Path.Combine(_directory, "inputs")).FullName;
        foreach (var (index, input) in inputs.Index())
        {
            File.WriteAllBytes(Path.Combine(directory, $"{index}"), input);
        }

        return directory;
    }

    private string CreateInstrumentedCopy()
    {
        var directory = Directory.CreateDirectory(Path.Combine(_directory, "program")).FullName;
        foreach (var file in Directory.GetFiles(AppContext.BaseDirectory))
        {
            File.Copy(file, Path.Combine(directory, Path.GetFileName(file)));
        }

        foreach (var assembly in definition.Namespaces.GroupBy(GetAssemblyName))
        {
            lock (InstrumentationLock)
            {
                SharpFuzz.Fuzzer.Instrument(
                    Path.Combine(directory, $"{assembly.Key}.dll"),
                    type => assembly.Any(name => type.StartsWith(name, StringComparison.Ordinal)),
                    SharpFuzz.Options.Value
                );
            }
        }

        return Path.Combine(directory, "Ordo.Fuzzer.dll");

        string GetAssemblyName(string name) =>
            File.Exists(Path.Combine(directory, $"{name}.dll")) ? name : name[..name.LastIndexOf('.')];
    }

    private TestChildProcess StartAfl(string inputs, string program, int seconds, TextWriter log)
    {
        string[] limits = ["-V", $"{seconds}", "-t", $"{HangTimeoutMs}", "-G", $"{MaxInputBytes}"];
        string[] worker = ["dotnet", program, definition.Name, WorkerOption];
        var environment = new Dictionary<string, string>
        {
            ["AFL_NO_UI"] = "1",
            // The instrumentation is in the assemblies, where AFL++ cannot see it. SharpFuzz uses a 64 KiB map.
            ["AFL_SKIP_BIN_CHECK"] = "1",
            ["AFL_MAP_SIZE"] = "65536",
            // Measure each new input with fewer runs, and leave more of the time for mutations.
            ["AFL_FAST_CAL"] = "1",
            // Bind the run to one core, if one is free. SharpFuzz keeps the previous branch in one variable for all
            // threads, so threads that run in parallel report edges that do not exist.
            ["AFL_TRY_AFFINITY"] = "1",
            // Run on a shared machine, without changes to the kernel's settings.
            ["AFL_SKIP_CPUFREQ"] = "1",
            ["AFL_I_DONT_CARE_ABOUT_MISSING_CRASHES"] = "1",
        };

        // SIGTERM lets AFL++ stop its worker and release its shared memory.
        string[] afl = ["afl-fuzz", "-i", inputs, "-o", _directory, .. limits, "--", .. worker];
        var command = UnixProcess.WithParentDeathSignal("TERM", afl);
        return TestChildProcess.Start(".", command[0], command[1..], environment, log.WriteLine);
    }

    private async Task<bool> TryRunAflAsync(string inputs, int seconds)
    {
        if (!Prerequisite.IsOnPath("afl-fuzz"))
        {
            Console.Error.WriteLine("Could not start afl-fuzz. Install AFL++, on Debian with 'apt install afl++'.");
            return false;
        }

        var logPath = Path.Combine(_directory, "afl.log");
        await using var log = TextWriter.Synchronized(File.CreateText(logPath));
        await using var afl = StartAfl(inputs, CreateInstrumentedCopy(), seconds, log);
        while (await Task.WhenAny(afl.ExitCodeTask, Task.Delay(ProgressInterval)) != afl.ExitCodeTask)
        {
            Console.WriteLine(
                $"{definition.Name}: {ListOutput("queue").Length} inputs in the queue, {ListFindings().Count} findings"
            );
        }

        var exitCode = await afl.ExitCodeTask;
        if (exitCode != 0)
        {
            Console.Error.WriteLine($"afl-fuzz failed with exit code {exitCode}. See {logPath}.");
        }

        return exitCode == 0;
    }

    private List<string> ListFindings() => [.. ListOutput("crashes"), .. ListOutput("hangs")];

    private string[] ListOutput(string folder) =>
        Directory.Exists(GetOutputPath(folder)) ? Directory.GetFiles(GetOutputPath(folder), "id:*") : [];

    private long ReadStatistic(string name) =>
        File.ReadLines(GetOutputPath("fuzzer_stats"))
            .Select(line => line.Split(':', StringSplitOptions.TrimEntries))
            .Where(fields => fields[0] == name)
            .Select(fields => long.Parse(fields[1], CultureInfo.InvariantCulture))
            .Single();

    private string GetOutputPath(string name) => Path.Combine(_directory, "default", name);
}
