using Microsoft.Extensions.Logging;
using Ordo.Raft;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>Does the jobs of <see cref="SnapshotJobFactory"/> beside the loop and beside the log.</summary>
internal sealed partial class SnapshotJobRunner(
    MemberStorage storage,
    Action<LogIndex> releaseLog,
    MemberMetrics metrics,
    Action<MemberInput> report,
    Action<Exception> onFailure,
    ILogger log,
    CancellationToken stop
)
{
    private readonly SerialJobQueue _writeQueue = new();
    private readonly SerialJobQueue _readQueue = new();
    private SnapshotJobFactory? _jobFactory;
    private bool _isDiskFull;

    /// <summary>Completes when no snapshot is being worked on; soon after a stop is asked for.</summary>
    public Task WhenIdle => Task.WhenAll(_writeQueue.WhenIdle, _readQueue.WhenIdle);

    public void ScheduleJobs(MemberEffects effects)
    {
        _jobFactory ??= new SnapshotJobFactory(storage, releaseLog, ReportJobResult, stop);
        _readQueue.Add(_jobFactory.GetReadAndScrubJobs(effects), RunJob);
        _writeQueue.Add(_jobFactory.GetWriteJobs(effects), RunJob);
    }

    private void RunJob(Action job)
    {
        if (stop.IsCancellationRequested)
        {
            return; // A snapshot that is not begun is as good as one that is not finished.
        }

        try
        {
            job();
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // A snapshot that is not finished is as good as none.
        }
#pragma warning disable CA1031 // Whatever went wrong with a snapshot stops the member; nothing is swallowed.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            onFailure(failure);
        }
    }

    private void ReportJobResult(MemberInput input)
    {
        switch (input)
        {
            case SnapshotSavedInput { Succeeded: true }:
                metrics.RecordSnapshotSaved();
                SetDiskFull(isFull: false);
                break;
            case SnapshotInstalledInput:
                SetDiskFull(isFull: false);
                break;
            case DiskCorruptionFoundInput corruption:
                metrics.RecordCorruptionRepair();
                LogCorruption(corruption.Summary);
                break;
            case SnapshotSavedInput or SnapshotInstallFailedInput:
                metrics.RecordSnapshotDiskFull();
                SetDiskFull(isFull: true);
                break;
        }

        report(input);
    }

    private void SetDiskFull(bool isFull)
    {
        if (isFull && !_isDiskFull)
        {
            LogDiskFull();
        }
        else if (!isFull && _isDiskFull)
        {
            LogDiskSpaceAvailable();
        }

        _isDiskFull = isFull;
    }

    [LoggerMessage(
        EventId = 24,
        Level = LogLevel.Warning,
        Message = "{Detail} Nothing is lost: the member has it in memory, writes a new snapshot, and lets the damaged file go. Look at the disk if this comes again."
    )]
    private partial void LogCorruption(string detail);

    [LoggerMessage(
        EventId = 20,
        Level = LogLevel.Warning,
        Message = "The disk has no room for a snapshot: the log grows until there is. Free space."
    )]
    private partial void LogDiskFull();

    [LoggerMessage(
        EventId = 21,
        Level = LogLevel.Information,
        Message = "There is room for snapshots again: one was written."
    )]
    private partial void LogDiskSpaceAvailable();
}
