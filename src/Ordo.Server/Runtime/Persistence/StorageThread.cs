using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>The only thread that writes a member's log. It drives <see cref="LogWorker"/>.</summary>
internal sealed class StorageThread : IDisposable
{
    private readonly LogWorker _logWorker;
    private readonly Action<Exception> _onFailure;
    private readonly LogJobQueue _jobs;
    private readonly TimeProvider _clock;
    private readonly Thread _thread;
    private Instant _flushStartedAt;

    public StorageThread(
        MemberStorage storage,
        MemberMetrics metrics,
        TimeProvider clock,
        string name,
        Action<MemberInput> report,
        Action<Exception> onFailure
    )
    {
        _clock = clock;
        _jobs = new LogJobQueue(clock);
        _logWorker = new LogWorker(storage, input =>
        {
            if (input is LogRecordPersistedInput persisted)
            {
                // Record the flush first, so that the metrics include it by the time a client gets its response.
                var duration = clock.GetInstant() - _flushStartedAt;
                metrics.RecordFlush(duration, storage.FlushedBytes);
                input = persisted with { FlushTime = duration };
            }

            report(input);
        });
        _onFailure = onFailure;
        _thread = new Thread(RunWorkerLoop) { IsBackground = true, Name = name };
        _thread.Start();
    }

    public void EnqueueRecord(LogRecord record) => _jobs.Add(new LogJob(record, default));

    public void EnqueueLogCompaction(LogIndex snapshotIndex) => _jobs.Add(new LogJob(Record: null, snapshotIndex));

    /// <summary>Waits until the queued jobs are done and the thread has exited.</summary>
    public void Dispose()
    {
        _jobs.CompleteAdding();
        _thread.Join();
        _jobs.Dispose();
    }

    private void RunWorkerLoop()
    {
        try
        {
            while (!_jobs.IsCompleted)
            {
                var wait = RunStep();
                while (_jobs.TryDequeue(out var job, wait))
                {
                    _logWorker.AddJob(job);
                    wait = TimeSpan.Zero;
                }
            }

            _logWorker.Finish();
        }
#pragma warning disable CA1031 // Any failure stops the member, because it cannot know what reached the disk.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _onFailure(failure);
        }
    }

    /// <summary>Runs one step of the worker. Returns how long to wait for a job before the next step.</summary>
    private TimeSpan RunStep()
    {
        switch (_logWorker.Step())
        {
            case LogWorkerAction.Wait:
                return _logWorker.WaitTime;
            case LogWorkerAction.Flush:
                _flushStartedAt = _clock.GetInstant();
                _logWorker.FlushRecord();
                return TimeSpan.Zero;
            default:
                return TimeSpan.Zero;
        }
    }
}
