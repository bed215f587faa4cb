using System.Collections.Concurrent;
using System.Diagnostics;
using Ordo.Cli.Local;
using Ordo.CommandLine;
using Ordo.TestKit.ZooKeeper;

namespace Ordo.Benchmarks.Tree;

/// <summary>Measures the latency of reads and writes at every member, during snapshots and between them.</summary>
/// <remarks>
/// A member takes a snapshot only after its log has grown, so another session keeps overwriting one large node. That
/// load is the same during snapshots and between them.
/// </remarks>
internal sealed class SnapshotPauseBench : IDisposable
{
    private const string ProbePath = "/probe";
    private const string FillerPath = "/filler";
    private const int FillerBytes = 32 * 1024;

    private static readonly TimeSpan RequestInterval = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan WarmUpDuration = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TimeoutPerSnapshot = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The time around the writing of a file that counts as part of the snapshot. A member captures its state before it
    /// creates the file, and deletes old files afterward.
    /// </summary>
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(500);

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<Sample> _samples = new();
    private readonly List<SnapshotObserver> _observers;

    private SnapshotPauseBench(TemporaryCluster cluster) =>
        _observers = [
            .. cluster.Members.Select(member => new SnapshotObserver(cluster.GetDataDirectory(member), _clock)),
        ];

    public static async Task RunAsync(OrdoEnsemble ordo, int snapshotCount, CancellationToken stop)
    {
        await using var readers = await SessionGroup.OpenAsync(ordo.Ports, Ensemble.MemberCount, stop);
        await using var writers = await SessionGroup.OpenAsync(ordo.Ports, Ensemble.MemberCount, stop);
        await using var filler = await SessionGroup.OpenAsync(ordo.Ports, 1, stop);
        await readers.WriteAsync([ZkRequest.Create(ProbePath), ZkRequest.Create(FillerPath)], stop);

        using var bench = new SnapshotPauseBench(ordo.Cluster);
        var filling = bench.FillLogAsync(filler, snapshotCount, stop);
        var write = ZkRequest.SetData(ProbePath, SessionGroup.NodeData);
        await Task.WhenAll([
                filling,
                .. readers.Connections.Select(reader =>
                    bench.ProbeAsync(reader, ZkRequest.GetData(ProbePath), filling)
                ),
                .. writers.Connections.Select(writer => bench.ProbeAsync(writer, write, filling)),
            ])
            .WaitAsync(stop);
        bench.WriteSnapshots();
        bench.WriteLatencies();
    }

    public void Dispose() => _observers.ForEach(observer => observer.Dispose());

    private async Task FillLogAsync(SessionGroup session, int snapshotCount, CancellationToken stop)
    {
        await Task.Delay(WarmUpDuration, stop);
        var request = ZkRequest.SetData(FillerPath, new byte[FillerBytes]);
        while (_observers.Exists(observer => observer.Snapshots.Count(IsAfterWarmUp) < snapshotCount))
        {
            if (_clock.Elapsed > TimeoutPerSnapshot * snapshotCount)
            {
                throw new CommandException($"A member wrote too few snapshots in {_clock.Elapsed.TotalSeconds:F0} s.");
            }

            await Task.WhenAll(session.SendAsync(request, stop), Task.Delay(RequestInterval, stop));
        }

        await Task.Delay(Margin, stop);

        static bool IsAfterWarmUp(ObservedSnapshot snapshot) => snapshot.Start > WarmUpDuration;
    }

    private async Task ProbeAsync(ZkConnection connection, ZkRequest request, Task until)
    {
        while (!until.IsCompleted)
        {
            var start = _clock.Elapsed;
            (await connection.SendAsync(request)).EnsureSuccess();
            if (_clock.Elapsed > WarmUpDuration)
            {
                _samples.Enqueue(new Sample(request.OpCode, start, _clock.Elapsed));
            }

            await Task.Delay(RequestInterval);
        }
    }

    private void WriteSnapshots()
    {
        var table = new TextTable("snapshot of", "MiB", "from s", "to s", "longest read ms", "longest write ms");
        foreach (var (index, observer) in _observers.Index())
        {
            foreach (var snapshot in observer.Snapshots)
            {
                var latencies = _samples
                    .Where(sample => sample.Overlaps(snapshot))
                    .ToLookup(sample => sample.Operation, sample => (double?)sample.Milliseconds);
                table.AddRow(
                    $"member {index + 1}",
                    $"{snapshot.Bytes >> 20}",
                    $"{snapshot.Start.TotalSeconds:F2}",
                    $"{snapshot.End.TotalSeconds:F2}",
                    $"{latencies[OpCode.GetData].Max():F1}",
                    $"{latencies[OpCode.SetData].Max():F1}"
                );
            }
        }

        table.WriteToConsole();
    }

    private void WriteLatencies()
    {
        var snapshots = _observers.SelectMany(observer => observer.Snapshots).ToList();
        var groups = _samples.GroupBy(sample => (sample.Operation, InSnapshot: snapshots.Exists(sample.Overlaps)));
        var table = new TextTable("operation", "when", "requests", "p50 ms", "p99 ms", "longest ms");
        foreach (var group in groups.OrderBy(group => group.Key))
        {
            var latencies = group.Select(sample => sample.Milliseconds).Order().ToList();
            table.AddRow(
                $"{group.Key.Operation}",
                group.Key.InSnapshot ? "during snapshots" : "between snapshots",
                $"{latencies.Count}",
                $"{BenchmarkComparison.Median(latencies):F2}",
                $"{latencies[(int)(latencies.Count * 0.99)]:F2}",
                $"{latencies[^1]:F1}"
            );
        }

        table.WriteToConsole();
    }

    private readonly record struct Sample(OpCode Operation, TimeSpan Start, TimeSpan End)
    {
        public double Milliseconds => (End - Start).TotalMilliseconds;

        public bool Overlaps(ObservedSnapshot snapshot) =>
            End >= snapshot.Start - Margin && Start <= snapshot.End + Margin;
    }
}
