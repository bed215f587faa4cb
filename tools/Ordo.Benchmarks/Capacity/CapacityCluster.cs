using System.Diagnostics;
using Ordo.Benchmarks.Tree;
using Ordo.Cli.Bench;
using Ordo.Cli.Local;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Benchmarks.Capacity;

/// <summary>Three member processes, and the measurements that all capacity benchmarks take on them.</summary>
internal sealed class CapacityCluster : IAsyncDisposable
{
    public const long Mebibyte = 1024 * 1024;

    private const int MemberCount = 3;
    private const string UserName = "application";

    private static readonly TimeSpan IdleDuration = TimeSpan.FromSeconds(3);

    private readonly TemporaryCluster _cluster;
    private readonly string _adminToken = OrdoToken.Generate();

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

    public static async Task<CapacityCluster> StartAsync(string directory, CancellationToken stop)
    {
        var cluster = new CapacityCluster(
            await TemporaryCluster.StartAsync(directory, MemberCount, stop, executable: OrdoEnsemble.Executable)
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

    /// <summary>Returns how much of the memory limit the ordinary user has used, where 1 means all.</summary>
    public async Task<double> GetUserFractionUsedAsync(CancellationToken stop)
    {
        var quotas = await Client.Admin.GetQuotasAsync(cancellationToken: stop);
        var memory = quotas.SingleOrDefault(quota => quota is { User: UserName, Resource: QuotaKind.Memory });
        return memory is null ? 0 : (double)memory.Bytes / memory.MaxBytes!.Value;
    }

    /// <summary>Kills the member with an index in <see cref="Members"/>.</summary>
    public Task KillAsync(int index) => _cluster.KillMemberAsync(_cluster.Members[index]);

    /// <summary>Starts a killed member, and waits until it is ready.</summary>
    public Task RestartAsync(int index, CancellationToken stop)
    {
        _cluster.StartMember(_cluster.Members[index]);
        return _cluster.WaitUntilMemberReadyAsync(_cluster.Members[index], stop);
    }

    /// <summary>Returns the highest resident memory that any running member has had.</summary>
    public long GetPeakResidentBytes() => Members.Max(member => ReadMemory(member).Peak);

    /// <summary>Returns the current resident memory of the member that has the most.</summary>
    public long GetResidentBytes() => Members.Max(member => ReadMemory(member).Resident);

    public async Task ReportIdleMemoryAsync(CancellationToken stop)
    {
        await Task.Delay(IdleDuration, stop);
        Console.Out.WriteLine($"Resident memory of an idle member: {GetResidentBytes() / 1e6:F0} MB.");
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
                $"{metrics["dotnet_gc_collections{generation=\"2\"}"]}",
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
            await RestartAsync(index, stop);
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

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    private static (long Resident, long Peak) ReadMemory(BenchMember member)
    {
        using var process = Process.GetProcessById(member.ProcessId!.Value);
        return (process.WorkingSet64, process.PeakWorkingSet64);
    }
}
