using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Something to be done to a member's log.</summary>
/// <param name="ReleaseSegmentsUpToIndex">
/// The last entry of a durable snapshot, up to which segments may go; 0 when there is none.
/// </param>
public readonly record struct LogJob(LogRecord? Record, LogIndex ReleaseSegmentsUpToIndex);

/// <summary>What the owner of <see cref="LogWorker"/> does next.</summary>
public enum LogWorkerAction
{
    /// <summary>Take the jobs that came meanwhile, and step again.</summary>
    Continue,

    /// <summary>A record is written: call <see cref="LogWorker.FlushAndReportRecord"/>.</summary>
    Flush,

    /// <summary>Step again after <see cref="LogWorker.WaitTime"/>, or as soon as a job comes.</summary>
    Wait,
}

/// <summary>In which order the work on a member's log is done. It has no thread and no clock.</summary>
/// <remarks>On a full disk a record is kept and tried again: nothing is lost, and nothing is acknowledged.</remarks>
public sealed class LogWorker(MemberStorage storage, Action<MemberInput> report)
{
    private static readonly TimeSpan FreeSpacePollInterval = TimeSpan.FromMilliseconds(250); // How often a full disk is looked at again.

    /// <summary>How long the log is idle before a tail marker is appended.</summary>
    private static readonly TimeSpan TailMarkerIdleDelay = TimeSpan.FromSeconds(1);

    private LogRecord? _pendingRecord;
    private bool _isPendingRecordWritten;
    private LogIndex _releaseSegmentsUpToIndex;
    private bool _isSegmentReleasePending;
    private bool _hasReportedDiskFull;
    private bool _wasIdle;
    private bool _hasTailMarker;

    /// <summary>
    /// How long to rest when a step says so; <see cref="Timeout.InfiniteTimeSpan"/>: until a job comes.
    /// </summary>
    public TimeSpan WaitTime { get; private set; } = FreeSpacePollInterval;

    /// <summary>Whether a record waits for room on the disk.</summary>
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
                : throw new MemberInvariantException("A record was given to the log while another one is under way.");
        }
    }

    /// <summary>Does the most urgent piece of work, and says what comes next.</summary>
    public LogWorkerAction Step()
    {
        if (_isSegmentReleasePending && !_isPendingRecordWritten)
        {
            storage.ReleaseSegmentsUpTo(_releaseSegmentsUpToIndex); // First of all: it may be the room that a record waits for.
            _isSegmentReleasePending = _hasTailMarker = false;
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

    /// <summary>Makes the record that was written durable, reports it and gives it back.</summary>
    public LogRecord FlushAndReportRecord()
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
    /// Runs the queued jobs and appends a tail marker. Jobs that do not fit on the disk were not acknowledged.
    /// </summary>
    public void DrainAndAppendTailMarker()
    {
        while (
            (_pendingRecord is not null || _isSegmentReleasePending)
            && Step() is var action
            && action != LogWorkerAction.Wait
        )
        {
            if (action == LogWorkerAction.Flush)
            {
                FlushAndReportRecord();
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
