using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Simulation;

/// <summary>
/// Runs the snapshot jobs of the real <see cref="SnapshotJobFactory"/> in simulated time, one after the other.
/// </summary>
internal sealed class SimulatedSnapshotWorker
{
    private readonly SimulationWorld _world;
    private readonly MemberProcess _memberProcess;
    private readonly SeededRandom _random;
    private readonly SnapshotJobFactory _snapshotJobFactory;
    private readonly Queue<Action> _jobQueue = new();
    private bool _isBusy;
    private bool _hasReceived;

    public SimulatedSnapshotWorker(
        SimulationWorld world,
        MemberProcess process,
        MemberStorage storage,
        SimulatedLogWorker logWorker
    )
    {
        _world = world;
        _memberProcess = process;
        _random = world.CreateNamedRandom($"snapshots {process.MemberId} {world.Counters.ProcessStarts}");
        _snapshotJobFactory = new SnapshotJobFactory(storage, logWorker.ReleaseSegmentsUpTo, OnJobResult);
    }

    /// <summary>Queues the jobs that a step has requested.</summary>
    public void EnqueueJobs(MemberEffects effects)
    {
        foreach (var job in _snapshotJobFactory.GetReadJobs(effects).Concat(_snapshotJobFactory.GetWriteJobs(effects)))
        {
            _jobQueue.Enqueue(job);
        }

        if (!_isBusy)
        {
            RunNextJob();
        }
    }

    private void RunNextJob()
    {
        _isBusy = _jobQueue.TryDequeue(out var job);
        if (_isBusy)
        {
            var delay =
                _memberProcess.Host.DiskLatencyFactor
                * _random.NextInRange(TimeSpan.FromMicroseconds(100), TimeSpan.FromMilliseconds(20));
            _memberProcess.ScheduleDiskOperation(delay, () =>
            {
                if (_memberProcess.TryRunDiskOperation(job!))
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
                _world.Trace.WriteLine($"M{_memberProcess.MemberId} has a snapshot at {saved.Index}");
                break;
            case DiskCorruptionFoundInput corruption when _memberProcess.Host.IsDiskCorrupt:
                counters.CorruptionsWhileRunning++;
                _world.Trace.WriteLine($"M{_memberProcess.MemberId} repairs corruption: {corruption.Summary}");
                break;
            case DiskCorruptionFoundInput corruption:
                throw new InvariantViolationException(
                    "NoUnexpectedStop",
                    $"M{_memberProcess.MemberId} reported corruption on an intact disk: {corruption.Summary}"
                );
            case EntriesReadInput:
                counters.LogReadsForFollowers++;
                break;
            case SnapshotReplyStoredInput stored:
                counters.SnapshotTransfersRestarted += stored.IsRestart ? 1 : 0;
                counters.SnapshotTransfersResumed += !_hasReceived && stored.Progress.ReceivedBytes > 0 ? 1 : 0;
                _hasReceived = true;
                _world.LastSnapshotChunkAt = _world.EventQueue.Now;
                _world.Observer.SnapshotReplyStored?.Invoke(_memberProcess);
                break;
            case SnapshotDiscardedInput:
                counters.SnapshotInstallFailures++;
                break;
            case SnapshotInstalledInput installed:
                counters.SnapshotsInstalled++;
                _world.Trace.WriteLine($"M{_memberProcess.MemberId} has a peer's snapshot at {installed.Index}");
                _world.Observer.OnSnapshotInstalled(_memberProcess, installed.Index);
                break;
        }

        _memberProcess.PostInput(input);
    }
}
