using Ordo.Raft;

namespace Ordo.Replication;

/// <summary>Something to be done to a member's log.</summary>
/// <param name="ReleaseUpTo">
/// The last entry of a durable snapshot, up to which segments may go; 0 when there is none.
/// </param>
public readonly record struct LogJob(LogRecord? Write, LogIndex ReleaseUpTo);

/// <summary>What the owner of <see cref="LogDuties"/> does next.</summary>
public enum LogStep
{
    /// <summary>Take the jobs that came meanwhile, and step again.</summary>
    Again,

    /// <summary>A record is written: call <see cref="LogDuties.Flush"/>.</summary>
    Flush,

    /// <summary>Step again after <see cref="LogDuties.Rest"/>, or as soon as a job comes.</summary>
    Rest,
}

/// <summary>In which order the work on a member's log is done. It has no thread and no clock.</summary>
/// <remarks>On a full disk a record is kept and tried again: nothing is lost, and nothing is acknowledged.</remarks>
public sealed class LogDuties(MemberStorage storage, Action<MemberInput> report)
{
    private static readonly TimeSpan RoomInterval = TimeSpan.FromMilliseconds(250); // How often a full disk is looked at again.
    private static readonly TimeSpan SealAfter = TimeSpan.FromSeconds(1); // How long the log is idle before its newest record is sealed.

    private LogRecord? _record;
    private bool _written;
    private LogIndex _release;
    private bool _releases;
    private bool _saidFull;
    private bool _rested;
    private bool _sealed;

    /// <summary>
    /// How long to rest when a step says so; <see cref="Timeout.InfiniteTimeSpan"/>: until a job comes.
    /// </summary>
    public TimeSpan Rest { get; private set; } = RoomInterval;

    /// <summary>Whether a record waits for room on the disk.</summary>
    public bool IsBlocked { get; private set; }

    public void Take(in LogJob job)
    {
        _rested = false;
        _release = LogIndex.Max(_release, job.ReleaseUpTo);
        _releases |= job.Write is null;
        if (job.Write is { } record)
        {
            _record = _record is null
                ? record
                : throw new MemberInvariantException("A record was given to the log while another one is under way.");
        }
    }

    /// <summary>Does the most urgent piece of work, and says what comes next.</summary>
    public LogStep Step()
    {
        if (_releases && !_written)
        {
            storage.ReleaseUpTo(_release); // First of all: it may be the room that a record waits for.
            _releases = _sealed = false;
            return LogStep.Again;
        }

        if (_record is { } record)
        {
            return _written ? LogStep.Flush : Write(record);
        }

        if (!storage.Prepare())
        {
            return LogStep.Again;
        }

        TellRoom();
        return RestOrSeal();
    }

    /// <summary>Makes the record that was written durable, reports it and gives it back.</summary>
    public LogRecord Flush()
    {
        storage.Flush();
        var flushed = _record!;
        (_record, _written) = (null, false);
        _saidFull = !storage.HasRoom;
        report(new PersistedInput(flushed.Batch.Mark, storage.FlushedRecord, storage.HasRoom));
        return flushed;
    }

    /// <summary>
    /// Does what was given, unless there is no room for it (it was not acknowledged), and seals the newest record.
    /// </summary>
    public void Finish()
    {
        while ((_record is not null || _releases) && Step() is var step && step != LogStep.Rest)
        {
            if (step == LogStep.Flush)
            {
                Flush();
            }
        }

        storage.Seal();
    }

    private LogStep Write(LogRecord record)
    {
        IsBlocked = !storage.TryWrite(record);
        if (IsBlocked)
        {
            TellRoom();
            Rest = RoomInterval;
            return LogStep.Rest;
        }

        _written = true;
        _sealed = false;
        return LogStep.Flush;
    }

    private LogStep RestOrSeal()
    {
        if (_rested && !_sealed)
        {
            storage.Seal();
            _sealed = true;
        }

        _rested = true;
        Rest =
            !storage.HasRoom ? RoomInterval
            : _sealed ? Timeout.InfiniteTimeSpan
            : SealAfter;
        return LogStep.Rest;
    }

    private void TellRoom()
    {
        if (_saidFull == storage.HasRoom)
        {
            _saidFull = !storage.HasRoom;
            report(new DiskRoomInput(storage.HasRoom));
        }
    }
}
