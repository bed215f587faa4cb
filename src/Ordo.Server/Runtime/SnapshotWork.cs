using Microsoft.Extensions.Logging;
using Ordo.Raft;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>Does the jobs of <see cref="SnapshotDuties"/> beside the loop and beside the log.</summary>
internal sealed partial class SnapshotWork(
    MemberStorage storage,
    Action<LogIndex> release,
    MemberMetrics metrics,
    Action<MemberInput> report,
    Action<Exception> failed,
    ILogger log,
    CancellationToken stop
)
{
    private readonly JobQueue _writing = new();
    private readonly JobQueue _reading = new();
    private SnapshotDuties? _duties;
    private bool _lacksRoom;

    /// <summary>Completes when no snapshot is being worked on; soon after a stop is asked for.</summary>
    public Task Idle => Task.WhenAll(_writing.Idle, _reading.Idle);

    public void Take(MemberEffects effects)
    {
        _duties ??= new SnapshotDuties(storage, release, Report, stop);
        _reading.Add(_duties.ReadsOf(effects), Do);
        _writing.Add(_duties.JobsOf(effects), Do);
    }

    private void Do(Action job)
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
            failed(failure);
        }
    }

    private void Report(MemberInput input)
    {
        switch (input)
        {
            case SnapshotSavedInput { Saved: true }:
                metrics.SnapshotSaved();
                NoteRoom(lacks: false);
                break;
            case SnapshotInstalledInput:
                NoteRoom(lacks: false);
                break;
            case DamageInput damage:
                metrics.DamageFound();
                LogDamage(damage.Finding);
                break;
            case SnapshotSavedInput or SnapshotNotInstalledInput:
                metrics.SnapshotLackedRoom();
                NoteRoom(lacks: true);
                break;
        }

        report(input);
    }

    private void NoteRoom(bool lacks)
    {
        if (lacks && !_lacksRoom)
        {
            LogLacksRoom();
        }
        else if (!lacks && _lacksRoom)
        {
            LogHasRoom();
        }

        _lacksRoom = lacks;
    }

    [LoggerMessage(
        EventId = 24,
        Level = LogLevel.Warning,
        Message = "{Finding} Nothing is lost: the member has it in memory, writes a new snapshot, and lets the damaged file go. Look at the disk if this comes again."
    )]
    private partial void LogDamage(string finding);

    [LoggerMessage(
        EventId = 20,
        Level = LogLevel.Warning,
        Message = "The disk has no room for a snapshot: the log grows until there is. Free space."
    )]
    private partial void LogLacksRoom();

    [LoggerMessage(
        EventId = 21,
        Level = LogLevel.Information,
        Message = "There is room for snapshots again: one was written."
    )]
    private partial void LogHasRoom();
}
