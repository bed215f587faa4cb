using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>
/// Does the jobs of the product's <see cref="SnapshotJobs"/> in simulated time, one after the other.
/// </summary>
internal sealed class SimulatedSnapshotWorker
{
    private readonly SimulationWorld _world;
    private readonly MemberProcess _process;
    private readonly SeededRandom _random;
    private readonly SnapshotJobs _snapshotJobs;
    private readonly Queue<Action> _queue = new();
    private bool _isBusy;

    public SimulatedSnapshotWorker(
        SimulationWorld world,
        MemberProcess process,
        MemberStorage storage,
        SimulatedLogWorker logWorker
    )
    {
        _world = world;
        _process = process;
        _random = world.CreateRandom($"snapshots {process.Id} {world.Counters.ProcessStarts}");
        _snapshotJobs = new SnapshotJobs(storage, logWorker.ReleaseSegmentsUpTo, OnJobResult);
    }

    /// <summary>Starts what a turn asks for.</summary>
    public void EnqueueJobs(MemberEffects effects)
    {
        foreach (var job in _snapshotJobs.GetReadJobs(effects).Concat(_snapshotJobs.GetWriteJobs(effects)))
        {
            _queue.Enqueue(job);
        }

        if (!_isBusy)
        {
            RunNextJob();
        }
    }

    private void RunNextJob()
    {
        _isBusy = _queue.TryDequeue(out var job);
        if (_isBusy)
        {
            var delay =
                _process.Host.DiskLatencyFactor
                * _random.NextInRange(TimeSpan.FromMicroseconds(100), TimeSpan.FromMilliseconds(20));
            _process.ScheduleDiskOperation(delay, () =>
            {
                if (_process.TryRunDiskOperation(job!))
                {
                    RunNextJob();
                }
            });
        }
    }

    private void OnJobResult(MemberInput input)
    {
        var counters = _world.Counters;
        switch (input)
        {
            case SnapshotSavedInput { Succeeded: false }:
                counters.SnapshotSaveFailures++;
                break;
            case SnapshotSavedInput saved:
                counters.SnapshotsSaved++;
                _process.LogBackend?.OnSnapshotSaved(saved.Index);
                _world.Trace.WriteLine($"M{_process.Id} has a snapshot at {saved.Index}");
                break;
            case CorruptionInput corruption when _process.Host.IsDiskCorrupt:
                counters.CorruptionsWhileRunning++;
                _world.Trace.WriteLine($"M{_process.Id} writes anew what is damaged: {corruption.Summary}");
                break;
            case CorruptionInput corruption:
                throw new InvariantViolationException(
                    "NoUnexpectedStop",
                    $"M{_process.Id} takes a sound disk for a damaged one: {corruption.Summary}"
                );
            case SnapshotOpenedInput:
                counters.SnapshotsSent++;
                break;
            case SnapshotInstallFailedInput:
                counters.SnapshotInstallFailures++;
                break;
            case SnapshotInstalledInput installed:
                counters.SnapshotsInstalled++;
                _world.Trace.WriteLine($"M{_process.Id} has the leader's snapshot at {installed.Index}");
                _world.Observer.OnSnapshotInstalled(_process, installed.Index);
                break;
        }

        _process.PostInput(input);
    }
}
