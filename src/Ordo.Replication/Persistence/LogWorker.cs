using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>
/// A request to write a log record, or to free the log segments that a snapshot has made unnecessary.
/// </summary>
/// <param name="ReleaseSegmentsUpToIndex">
/// The index of the last entry in a durable snapshot, or 0 to free no segments.
/// </param>
public readonly record struct LogJob(LogRecord? Record, LogIndex ReleaseSegmentsUpToIndex);

/// <summary>What the owner of <see cref="LogWorker"/> does next.</summary>
public enum LogWorkerAction
{
    /// <summary>Add any new jobs, and call <see cref="LogWorker.Step"/> again.</summary>
    Continue,

    /// <summary>A record has been written. Call <see cref="LogWorker.FlushRecord"/>.</summary>
    Flush,

    /// <summary>Step again after <see cref="LogWorker.WaitTime"/>, or as soon as a job arrives.</summary>
    Wait,
}

/// <summary>Schedules the work on a member's write-ahead log. It has no thread and no clock.</summary>
/// <remarks>If the disk is full, the worker keeps the record unacknowledged and tries again later.</remarks>
public sealed class LogWorker(MemberStorage storage, Action<MemberInput> report)
{
    private static readonly TimeSpan FreeSpacePollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How long the log is idle before a tail marker is appended. The marker is an empty record that lets recovery
    /// distinguish corruption of the preceding record from an interrupted write.
    /// </summary>
    private static readonly TimeSpan TailMarkerIdleDelay = TimeSpan.FromSeconds(1);

    private LogRecord? _pendingRecord;
    private bool _isPendingRecordWritten;
    private LogIndex _releaseSegmentsUpToIndex;
    private bool _isSegmentReleasePending;
    private bool _isRecordNext;
    private bool _hasReportedDiskFull;
    private bool _wasIdle;
    private bool _hasTailMarker;

    /// <summary>
    /// How long to wait after <see cref="LogWorkerAction.Wait"/>. It is infinite if only a new job can create work.
    /// </summary>
    public TimeSpan WaitTime { get; private set; } = FreeSpacePollInterval;

    public bool IsWaitingForDiskSpace { get; private set; }

    public void AddJob(in LogJob job)
    {
        _wasIdle = false;
        _releaseSegmentsUpToIndex = LogIndex.Max(_releaseSegmentsUpToIndex, job.ReleaseSegmentsUpToIndex);
        _isSegmentReleasePending |= job.Record is null;
        if (job.Record is { } record)
        {
            _pendingRecord = _pendingRecord is null
                ? record
                : throw new MemberInvariantException("A log record was queued before the previous one was flushed.");
        }
    }

    /// <summary>Performs the most urgent work, and returns what the caller must do next.</summary>
    public LogWorkerAction Step()
    {
        // A large snapshot makes many segments obsolete, and deleting each one takes milliseconds. A record must not
        // wait for all of them, so the worker alternates between deleting a segment and writing a record. On a full
        // disk, it deletes all the segments first, because the record may need their space.
        var isRecordDue = _isPendingRecordWritten || (_isRecordNext && _pendingRecord is not null);
        _isRecordNext = false;
        if (_isSegmentReleasePending && !isRecordDue)
        {
            _isSegmentReleasePending = storage.ReleaseOldestSegment(_releaseSegmentsUpToIndex);
            _isRecordNext = _isSegmentReleasePending && storage.HasFreeSpace && !IsWaitingForDiskSpace;
            _hasTailMarker = false;
            return LogWorkerAction.Continue;
        }

        if (_pendingRecord is { } record)
        {
            return _isPendingRecordWritten ? LogWorkerAction.Flush : WriteRecord(record);
        }

        if (!storage.PreallocateSpareSegment())
        {
            return LogWorkerAction.Continue;
        }

        ReportFreeSpaceIfChanged();
        return WaitOrAppendTailMarker();
    }

    /// <summary>Flushes the written record, reports it to the member and returns it.</summary>
    public LogRecord FlushRecord()
    {
        storage.FlushLog();
        var flushed = _pendingRecord!;
        (_pendingRecord, _isPendingRecordWritten) = (null, false);
        _hasReportedDiskFull = !storage.HasFreeSpace;
        report(
            new LogRecordPersistedInput(
                flushed.PersistBatch.PersistId,
                storage.FlushedRecordNumber,
                storage.HasFreeSpace
            )
        );
        return flushed;
    }

    /// <summary>
    /// Runs the queued jobs, and appends an empty record that marks the end of the log. A record that does not fit on
    /// the disk is dropped, which is safe because it was never acknowledged.
    /// </summary>
    public void Finish()
    {
        while (
            (_pendingRecord is not null || _isSegmentReleasePending)
            && Step() is var action
            && action != LogWorkerAction.Wait
        )
        {
            if (action == LogWorkerAction.Flush)
            {
                FlushRecord();
            }
        }

        storage.AppendTailMarker();
    }

    private LogWorkerAction WriteRecord(LogRecord record)
    {
        IsWaitingForDiskSpace = !storage.TryWriteRecord(record);
        if (IsWaitingForDiskSpace)
        {
            ReportFreeSpaceIfChanged();
            WaitTime = FreeSpacePollInterval;
            return LogWorkerAction.Wait;
        }

        _isPendingRecordWritten = true;
        _hasTailMarker = false;
        return LogWorkerAction.Flush;
    }

    private LogWorkerAction WaitOrAppendTailMarker()
    {
        if (_wasIdle && !_hasTailMarker)
        {
            storage.AppendTailMarker();
            _hasTailMarker = true;
        }

        _wasIdle = true;
        WaitTime =
            !storage.HasFreeSpace ? FreeSpacePollInterval
            : _hasTailMarker ? Timeout.InfiniteTimeSpan
            : TailMarkerIdleDelay;
        return LogWorkerAction.Wait;
    }

    private void ReportFreeSpaceIfChanged()
    {
        if (_hasReportedDiskFull == storage.HasFreeSpace)
        {
            _hasReportedDiskFull = !storage.HasFreeSpace;
            report(new FreeSpaceChangedInput(storage.HasFreeSpace));
        }
    }
}
