using Microsoft.Extensions.Logging;
using Ordo.Raft;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>
/// Runs the jobs of <see cref="SnapshotJobFactory"/> without blocking the event loop or the storage thread.
/// </summary>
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

    /// <summary>Completes when no job is running. Jobs end promptly after the stop token is canceled.</summary>
    public Task WhenIdle => Task.WhenAll(_writeQueue.WhenIdle, _readQueue.WhenIdle);

    public void ScheduleJobs(MemberEffects effects)
    {
        _jobFactory ??= new SnapshotJobFactory(storage, releaseLog, ReportJobResult, stop);
        _readQueue.Add(_jobFactory.GetReadJobs(effects), RunJob);
        _writeQueue.Add(_jobFactory.GetWriteJobs(effects), RunJob);
    }

    /// <summary>Logs, counts and reports corruption that was found outside a job. Any thread can call it.</summary>
    public void ReportCorruption(string summary) => ReportJobResult(new DiskCorruptionFoundInput(summary));

    private void RunJob(Action job)
    {
        if (stop.IsCancellationRequested)
        {
            return; // Skipping a job is safe, because it has the same effect as a crash before the job.
        }

        try
        {
            job();
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The member is stopping. Abandoning the job is safe, because the next start ignores an incomplete
            // snapshot.
        }
#pragma warning disable CA1031 // Any failure of a snapshot job stops the member.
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
                metrics.RecordSnapshotReceived();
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
        Message = "Found a corrupt file. {Detail} No data is lost, because the member writes a new snapshot from "
            + "memory and discards the file. Check the disk if this happens again."
    )]
    private partial void LogCorruption(string detail);

    [LoggerMessage(
        EventId = 20,
        Level = LogLevel.Warning,
        Message = "Cannot write a snapshot because the disk is full. The log grows until a snapshot succeeds. "
            + "Free disk space."
    )]
    private partial void LogDiskFull();

    [LoggerMessage(
        EventId = 21,
        Level = LogLevel.Information,
        Message = "Wrote a snapshot. The disk has free space again."
    )]
    private partial void LogDiskSpaceAvailable();
}
