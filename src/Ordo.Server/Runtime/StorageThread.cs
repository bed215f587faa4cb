using System.Diagnostics;
using Ordo.Raft;
using Ordo.Replication;

namespace Ordo.Server.Runtime;

/// <summary>The one thread that writes a member's log: it drives <see cref="LogDuties"/> in real time.</summary>
internal sealed class StorageThread : IDisposable
{
    private readonly LogDuties _duties;
    private readonly Action<Exception> _failed;
    private readonly LogJobs _jobs = new();
    private readonly Thread _thread;
    private long _flushBegan;

    public StorageThread(
        MemberStorage storage,
        MemberMetrics metrics,
        string name,
        Action<MemberInput> report,
        Action<Exception> failed
    )
    {
        _duties = new LogDuties(storage, input =>
        {
            if (input is PersistedInput)
            {
                metrics.Flushed(Stopwatch.GetElapsedTime(_flushBegan), storage.FlushedBytes); // Before anybody is answered for it.
            }

            report(input);
        });
        _failed = failed;
        _thread = new Thread(Run) { IsBackground = true, Name = name };
        _thread.Start();
    }

    public void Write(LogRecord record) => _jobs.Add(new LogJob(record, default));

    public void ReleaseUpTo(LogIndex snapshot) => _jobs.Add(new LogJob(Write: null, snapshot));

    /// <summary>Lets what was given be written, and ends.</summary>
    public void Dispose()
    {
        _jobs.End();
        _thread.Join();
    }

    private void Run()
    {
        try
        {
            while (!_jobs.HasEnded)
            {
                var wait = Step();
                while (_jobs.TryTake(out var job, wait))
                {
                    _duties.Take(job);
                    wait = TimeSpan.Zero;
                }
            }

            _duties.Finish();
        }
#pragma warning disable CA1031 // Whatever went wrong with the disk, the member stops with it (PROMISES 7); nothing is swallowed.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            _failed(failure);
        }
    }

    /// <summary>Does the next piece of work; gives how long to wait for a job before the one after it.</summary>
    private TimeSpan Step()
    {
        switch (_duties.Step())
        {
            case LogStep.Rest:
                return _duties.Rest;
            case LogStep.Flush:
                _flushBegan = Stopwatch.GetTimestamp();
                _duties.Flush();
                return TimeSpan.Zero;
            default:
                return TimeSpan.Zero;
        }
    }
}
