using System.Diagnostics;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.TestKit;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Member processes, and the measurements that all capacity benchmarks take on them.</summary>
internal sealed class CapacityCluster : IAsyncDisposable
{
    public const long Mebibyte = 1024 * 1024;

    private const string UserName = "application";

    private static readonly TimeSpan IdleDuration = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromMinutes(10);

    private readonly TemporaryCluster _cluster;
    private readonly string _adminToken = OrdoToken.Generate();
    private long _peakBytesBeforeKill;

    private CapacityCluster(TemporaryCluster cluster)
    {
        _cluster = cluster;
        Client = CreateClient();
    }

    /// <summary>A client of the cluster's admin.</summary>
    public OrdoClient Client { get; }

    public IReadOnlyList<BenchMember> Members =>
        [
            .. BenchMember
                .FromCluster(_cluster)
                .Select(member => member with { Connection = member.Connection with { Token = _adminToken } }),
        ];

    /// <remarks>The limit does not affect this process, whose runtime has already started.</remarks>
    public static void LimitHeapOfNewMembers(long containerBytes) =>
        Environment.SetEnvironmentVariable("DOTNET_GCHeapHardLimit", $"{containerBytes / 4 * 3:x}");

    public static async Task<CapacityCluster> StartAsync(
        string directory,
        int members,
        string? etcd,
        CancellationToken stop
    )
    {
        var cluster = new CapacityCluster(
            await TemporaryCluster.StartAsync(directory, members, stop, etcd, BenchmarkCommands.OrdoExecutable)
        );
        var admin = new UserOptions
        {
            Token = cluster._adminToken,
            Permissions = new() { Admin = [""] },
        };
        await cluster.Client.Admin.CreateUserAsync("admin", admin, stop);
        return cluster;
    }

    public OrdoClient CreateClient(string? token = null) =>
        new(
            new OrdoClientOptions
            {
                Endpoints = [.. Members.Select(member => member.ApiAddress.Url)],
                Token = token ?? _adminToken,
                Timeout = RecoveryTimeout,
            }
        );

    /// <summary>Creates an ordinary user who may write everything, and returns a client of that user.</summary>
    public async Task<OrdoClient> CreateUserAsync(CancellationToken stop)
    {
        var token = OrdoToken.Generate();
        var user = new UserOptions
        {
            Token = token,
            Permissions = new() { Write = [""] },
        };
        await Client.Admin.CreateUserAsync(UserName, user, stop);
        return CreateClient(token);
    }

    /// <summary>Returns the size of folders in the first member's data directory. Hard links count once.</summary>
    public async Task<long> GetDiskBytesAsync(params string[] folders)
    {
        // The exit code does not matter, because du also fails if the member has just deleted a file.
        var directory = _cluster.GetDataDirectory(_cluster.Members[0]);
        var result = await TestChildProcess.RunAsync(directory, "du", ["-sck", .. folders]);
        return long.Parse(result.OutputLines[^1].Split('\t')[0]) * 1024;
    }

    /// <summary>Evicts the files of all members. With these options, dd only calls posix_fadvise.</summary>
    public async Task EvictFromPageCacheAsync()
    {
        foreach (var directory in _cluster.Members.Select(_cluster.GetDataDirectory))
        {
            await TestChildProcess.RunCheckedAsync("sync", "--file-system", directory);
            string[] evict = ["-exec", "dd", "if={}", "iflag=nocache", "count=0", ";"];
            await TestChildProcess.RunCheckedAsync("find", [directory, "-ignore_readdir_race", "-type", "f", .. evict]);
        }
    }

    /// <summary>Reads the files of the first member's snapshot, and returns their size.</summary>
    public async Task<long> ReadSnapshotFilesAsync(CancellationToken stop)
    {
        long bytes = 0;
        var folders = Directory.GetDirectories(_cluster.GetDataDirectory(_cluster.Members[0]), "snapshot");
        foreach (var path in folders.SelectMany(folder => Directory.GetFiles(folder)))
        {
            try
            {
                await using var file = File.OpenRead(path);
                await file.CopyToAsync(Stream.Null, (int)Mebibyte, stop);
                bytes += file.Length;
            }
            catch (IOException)
            {
                // The member is writing the file, or has deleted it.
            }
        }

        return bytes;
    }

    /// <summary>Returns by how much the term grows during an operation.</summary>
    public async Task<long> CountElectionsAsync(Func<Task> operation, CancellationToken stop)
    {
        var termBefore = (await Client.GetClusterAsync(stop)).Term;
        await operation();
        return (await Client.GetClusterAsync(stop)).Term - termBefore;
    }

    /// <summary>Returns the highest resident memory that any member has had.</summary>
    public long GetPeakResidentBytes() =>
        Math.Max(_peakBytesBeforeKill, Members.Max(member => ReadMemory(member).Peak));

    /// <summary>Returns the current resident memory of the member that has the most.</summary>
    public long GetResidentBytes() => Members.Max(member => ReadMemory(member).Resident);

    public async Task ReportIdleMemoryAsync(CancellationToken stop)
    {
        await Task.Delay(IdleDuration, stop);
        Console.Out.WriteLine($"Resident memory of an idle member: {GetResidentBytes() / 1e6:F0} MB.");
    }

    public void ReportPeakMemory(long containerBytes)
    {
        var peakBytes = GetPeakResidentBytes();
        Console.Out.WriteLine($"Peak resident memory of any member: {peakBytes / Mebibyte} MiB.");
        if (peakBytes > containerBytes)
        {
            throw new CommandException("A member has used more memory than its container would allow.");
        }
    }

    public void ReportMemory()
    {
        var table = new TextTable("member", "RSS MiB", "peak RSS MiB", "heap MiB", "snapshots", "full GCs", "CPU s");
        foreach (var (index, member) in Members.Index())
        {
            var (resident, peak) = ReadMemory(member);
            var metrics = OrdoWorkload.FetchMetrics(member);
            table.AddRow(
                $"{index + 1}",
                $"{resident / Mebibyte}",
                $"{peak / Mebibyte}",
                $"{metrics["dotnet_gc_heap_bytes"] / Mebibyte:F0}",
                $"{metrics["ordo_snapshots_total"]}",
                $"{metrics["dotnet_gc_collections_total{gc_heap_generation=\"gen2\"}"]}",
                $"{metrics["process_cpu_seconds_total"]:F1}"
            );
        }

        table.WriteToConsole();
    }

    /// <summary>Kills each member in turn, and measures the time from its next start until it is ready.</summary>
    /// <remarks>The members take their snapshots at different times, so their logs have different lengths.</remarks>
    public async Task ReportRestartsAsync(CancellationToken stop)
    {
        Console.Out.WriteLine("Killing and restarting each member.");
        var table = new TextTable("member", "snapshot MiB", "log MiB", "ready s", "CPU s", "peak RSS MiB");
        foreach (var (index, member) in _cluster.Members.Index())
        {
            await KillAsync(index);
            var directory = new DirectoryInfo(_cluster.GetDataDirectory(member));
            var snapshotBytes = directory
                .EnumerateFiles("*.snap", SearchOption.AllDirectories)
                .Sum(file => file.Length);
            var logBytes = directory.EnumerateFiles("wal-*.log").Sum(file => file.Length);
            var clock = Stopwatch.StartNew();
            _cluster.StartMember(member);
            await _cluster.WaitUntilMemberReadyAsync(member, stop);
            table.AddRow(
                $"{member.Id}",
                $"{snapshotBytes / Mebibyte}",
                $"{logBytes / Mebibyte}",
                $"{clock.Elapsed.TotalSeconds:F1}",
                $"{MemberResourceUsage.SumProcessCpuTime([_cluster.GetProcessId(member)]).TotalSeconds:F1}",
                $"{ReadMemory(Members[index]).Peak / Mebibyte}"
            );
        }

        table.WriteToConsole();
    }

    /// <summary>Erases a member other than the leader, and measures the time until it is a ready voter again.</summary>
    public async Task ReportReplacementAsync(CancellationToken stop)
    {
        var leader = (await Client.GetClusterAsync(stop)).Leader;
        var (index, member) = _cluster.Members.Index().Last(entry => entry.Item.Id != leader);
        await KillAsync(index);
        Directory.Delete(_cluster.GetDataDirectory(member), recursive: true);
        var clock = Stopwatch.StartNew();
        await Client.Admin.ReplaceMemberAsync(member.Id, stop);
        _cluster.StartMember(member);
        await WaitUntilVoterAsync().WaitAsync(RecoveryTimeout, stop);
        Console.Out.WriteLine($"Replaced member {member.Id} in {clock.Elapsed.TotalSeconds:F1} s.");

        async Task WaitUntilVoterAsync()
        {
            await MemberReadiness.WaitUntilReadyAsync(member, stop);
            while (!(await Client.GetClusterAsync(stop)).Members.Any(entry => entry.Id == member.Id && entry.Voter))
            {
                await Task.Delay(TimeSpan.FromMilliseconds(200), stop);
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    private Task KillAsync(int index)
    {
        _peakBytesBeforeKill = GetPeakResidentBytes();
        return _cluster.KillMemberAsync(_cluster.Members[index]);
    }

    private static (long Resident, long Peak) ReadMemory(BenchMember member)
    {
        using var process = Process.GetProcessById(member.ProcessId!.Value);
        return (process.WorkingSet64, process.PeakWorkingSet64);
    }
}
