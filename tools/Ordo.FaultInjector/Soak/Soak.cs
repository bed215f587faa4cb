using System.Diagnostics;
using Ordo.Benchmarks;

namespace Ordo.FaultInjector;

/// <summary>Adds a heavy load and backups to a run, and charts what the members use.</summary>
internal sealed class Soak(FaultRun run)
{
    public static readonly TimeSpan RoundInterval = TimeSpan.FromMinutes(1);

    private const double Mebibyte = 1024 * 1024;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan BackupInterval = TimeSpan.FromMinutes(5);

    /// <summary>The time for a backup, including its retries, or for a request.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly List<ChartPoint> _points = [];

    private Cluster Cluster => run.Cluster;

    private string BackupDirectory => Path.Combine(GetStorageDirectory(run.Options), "backups/");

    /// <summary>Returns the directory for the disk images and the backups, which only a failed run keeps.</summary>
    public static string GetStorageDirectory(RunOptions options) => Path.Combine(options.OutputDirectory, "storage");

    public async Task RunAsync(Func<Task> runRounds)
    {
        await using var admin = Cluster.CreateClient(Cluster.Admin, Timeout);
        await admin.GetSequence(SoakLoad.SequenceName).CreateAsync(SoakLoad.Definition);
        await using var client = Cluster.CreateClient(Cluster.Application, Timeout);
        var load = new SoakLoad(client.GetSequence(SoakLoad.SequenceName));

        var rounds = runRounds();
        Task[] activities =
        [
            .. load.StartSenders(until: rounds),
            RepeatUntilAsync(rounds, SampleInterval, () => SampleAsync(load)),
            RepeatUntilAsync(rounds, BackupInterval, BackUpAsync),
        ];
        await Task.WhenAll(activities.Select(ReportFailureAsync));
        await rounds;

        Console.WriteLine($"The load has received each number from 1 to {load.CheckNumbers():N0} exactly once.");
        await BackUpAsync();
        await TestChildProcess.RunCheckedAsync(Cluster.Executable, "backup", "verify", BackupDirectory);
        Console.WriteLine("The last backup is intact.");
    }

    private static async Task RepeatUntilAsync(Task end, TimeSpan interval, Func<Task> action)
    {
        using var timer = new PeriodicTimer(interval);
        while (await Task.WhenAny(end, timer.WaitForNextTickAsync().AsTask()) != end)
        {
            await action();
        }
    }

    /// <summary>Records a failure as a violation at once, because the rest of the soak continues.</summary>
    private async Task ReportFailureAsync(Task activity)
    {
        try
        {
            await activity;
        }
        catch (Exception error)
        {
            Console.WriteLine($"A part of the soak has stopped: {error.Message}");
            run.History.Add(new Crash(run.History.Now, $"a part of the soak stopped: {error}"));
        }
    }

    private async Task BackUpAsync()
    {
        var start = run.History.Now;
        var servers = string.Join(',', Cluster.Members.Select(member => member.Host.ApiUrl));
        string[] command =
        [
            $"ORDO_SERVER={servers}",
            $"ORDO_TOKEN={Cluster.Admin.Token}",
            $"ORDO_CA={Cluster.Certificates.ClientCaPath}",
            Cluster.Executable,
            "backup",
            BackupDirectory,
            "--keep=3",
        ];
        using var deadline = new CancellationTokenSource(Timeout);
        await Retry.UntilSuccessAsync(
            "The backup",
            () => TestChildProcess.RunCheckedAsync("env", command),
            deadline.Token
        );
        run.History.Add(new TimelineEvent("backup", "incremental", start, run.History.Now));
    }

    /// <summary>Adds a point to each line, and writes the files again, so that a run can be watched.</summary>
    private async Task SampleAsync(SoakLoad load)
    {
        var minutes = run.History.Now / 60;
        foreach (var (_, host) in Cluster.Members)
        {
            foreach (var (panel, value) in await MeasureAsync(host))
            {
                _points.Add(new ChartPoint(panel, host.Name, minutes, value));
            }
        }

        if (load.DrainLatencies() is [_, ..] latencies)
        {
            _points.Add(new ChartPoint("Median latency in ms", "load", minutes, latencies[latencies.Count / 2]));
            _points.Add(
                new ChartPoint("99th percentile in ms", "load", minutes, latencies[latencies.Count * 99 / 100])
            );
        }

        _points.Add(new ChartPoint("Millions of numbers", "load", minutes, load.Count / 1e6));

        var directory = run.Options.OutputDirectory;
        var title = $"Soak on the {run.Options.Backend.ToString().ToLowerInvariant()} backend";
        LineChart.Write(directory, "soak.svg", title, "Minutes", _points);
        await File.WriteAllLinesAsync(
            Path.Combine(directory, "soak.csv"),
            _points.Select(point => $"{point.X:F2},{point.Panel},{point.Series},{point.Y:F2}")
        );
    }

    /// <summary>Returns the resources that a member uses, or nothing if it is down.</summary>
    private static async Task<(string Panel, double Value)[]> MeasureAsync(Host host)
    {
        (string, double)[] values = [];

        // No fault can kill the process or unmount its disk meanwhile.
        await host.Server.WithProcessAsync(async server =>
        {
            // The exit code does not matter, because du also fails if the member has just deleted a file.
            var du = await TestChildProcess.RunAsync(".", "du", ["-sm", host.Disk.DataDirectory]);
            if (server is { HasExited: false } && du.OutputLines is [var usage])
            {
                using var process = Process.GetProcessById(server.ProcessId);
                values =
                [
                    ("Resident memory in MiB", process.WorkingSet64 / Mebibyte),
                    ("Open files and sockets", process.HandleCount),
                    ("Data directory in MiB", double.Parse(usage.Split('\t')[0])),
                ];
            }
        });
        return values;
    }
}
