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
    private Task _lastWrite = Task.CompletedTask;
    private Task _lastRead = Task.CompletedTask;
    private SnapshotJobFactory? _jobFactory;
    private bool _isDiskFull;
    private long? _loggedTenths;

    /// <summary>Completes when no job is running. Jobs end promptly after the stop token is canceled.</summary>
    public Task WhenIdle => Task.WhenAll(_lastWrite, _lastRead);

    public void ScheduleJobs(MemberEffects effects)
    {
        _jobFactory ??= new SnapshotJobFactory(storage, releaseLog, ReportJobResult, stop);
        _lastRead = _jobFactory.GetReadJobs(effects).Aggregate(_lastRead, RunAfterAsync);
        _lastWrite = _jobFactory.GetWriteJobs(effects).Aggregate(_lastWrite, RunAfterAsync);
    }

    /// <remarks>
    /// A job blocks on disk I/O, so it gets a thread of its own. The thread pool may have only one thread, which the
    /// event loop needs.
    /// </remarks>
    private Task RunAfterAsync(Task previous, Action job) =>
        previous.ContinueWith(
            _ => RunJob(job),
            CancellationToken.None,
            TaskContinuationOptions.LongRunning,
            TaskScheduler.Default
        );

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
            case SnapshotReplyStoredInput stored:
                LogProgress(stored);
                break;
            case SnapshotInstalledInput installed:
                _loggedTenths = null;
                LogInstalled(installed.Index.Value);
                metrics.RecordSnapshotReceived();
                SetDiskFull(isFull: false);
                break;
            case DiskCorruptionFoundInput corruption:
                metrics.RecordCorruptionRepair();
                LogCorruption(corruption.Summary);
                break;
            case SnapshotDiscardedInput { Damage: { } unreadable }:
                LogUnreadableSnapshot(unreadable);
                break;
            case SnapshotSavedInput { IsHistoryDamaged: false } or SnapshotDiscardedInput { IsDiskFull: true }:
                metrics.RecordSnapshotDiskFull();
                SetDiskFull(isFull: true);
                break;
        }

        report(input);
    }

    private void LogProgress(SnapshotReplyStoredInput stored)
    {
        if (stored.IsRestart)
        {
            LogTransferRestarted();
        }

        var (received, total) = stored.Progress;
        var tenths = 10 * received / total;
        if (tenths != _loggedTenths)
        {
            _loggedTenths = tenths;
            LogReceiving(100 * received / total, total);
        }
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
        EventId = 81,
        Level = LogLevel.Information,
        Message = "Receiving a snapshot: {Percent}% of {Bytes:N0} bytes."
    )]
    private partial void LogReceiving(long percent, long bytes);

    [LoggerMessage(EventId = 82, Level = LogLevel.Information, Message = "Received the snapshot at index {Index}.")]
    private partial void LogInstalled(long index);

    [LoggerMessage(
        EventId = 83,
        Level = LogLevel.Warning,
        Message = "Restarting the snapshot transfer, because the partly received snapshot or the log after it is no "
            + "longer available. If this repeats with the same sender, reduce the writes to half of this member's "
            + "network speed. On etcd, also raise etcd:maxBytes."
    )]
    private partial void LogTransferRestarted();

    [LoggerMessage(
        EventId = 89,
        Level = LogLevel.Warning,
        Message = "Cannot open the received snapshot. {Detail} The transfer starts again. If this repeats, check the "
            + "disks of this member and of the sender."
    )]
    private partial void LogUnreadableSnapshot(string detail);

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
