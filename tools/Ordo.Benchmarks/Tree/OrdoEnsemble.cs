using Ordo.Cli.Local;

namespace Ordo.Benchmarks.Tree;

/// <summary>Members of Ordo, which run this program or the build that <c>ORDO_EXE</c> names.</summary>
internal sealed class OrdoEnsemble(TemporaryCluster cluster) : Ensemble
{
    public const string SystemName = "ordo";

    public TemporaryCluster Cluster => cluster;

    public override string Name => SystemName;

    public override IReadOnlyList<int> Ports { get; } = [.. cluster.Members.Select(member => member.ZooKeeperPort)];

    public override IReadOnlyList<int> ProcessIds => [.. cluster.Members.Select(cluster.GetProcessId)];

    public static string? Executable =>
        Environment.GetEnvironmentVariable("ORDO_EXE") is { Length: > 0 } path ? path : null;

    public static async Task<OrdoEnsemble> StartAsync(string directory, CancellationToken stop)
    {
        ProcessProbe.EnableInChildProcesses(directory);
        var path = Path.Combine(directory, SystemName);
        var ensemble = new OrdoEnsemble(
            await TemporaryCluster.StartAsync(path, MemberCount, stop, executable: Executable)
        );
        Console.Out.WriteLine($"Ordo runs as processes {string.Join(", ", ensemble.ProcessIds)}.");
        return ensemble;
    }

    public override async Task<long?> MeasureLiveHeapAsync(int processId, CancellationToken stop) =>
        Executable is null ? await ProcessProbe.ReadAsync(processId, ProcessMetric.LiveBytes, stop) : null;

    public override ValueTask DisposeAsync() => cluster.DisposeAsync();
}
