using System.Runtime.InteropServices;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// Holds reads that wait for data, such as a read at the end of a topic. Each read waits on a key, such as the topic
/// name. An event with the same <see cref="StateEvent.WaitKey"/> runs the read again. Only the event loop uses this
/// class.
/// </summary>
internal sealed class WaitingReads : IStateListener
{
    private const int MinSweepThreshold = 64;

    private readonly Dictionary<string, List<IWaitingRead>> _readsByWaitKey = [];
    private int _sweepThreshold = MinSweepThreshold;

    public void Add(string name, IWaitingRead read)
    {
        if (_readsByWaitKey.Count >= _sweepThreshold)
        {
            RemoveAbandonedReads();
        }

        ref var reads = ref CollectionsMarshal.GetValueRefOrAddDefault(_readsByWaitKey, name, out _);
        reads ??= [];
        if (reads.Count == reads.Capacity)
        {
            // Remove canceled reads before the list grows, so that they do not accumulate.
            reads.RemoveAll(static waitingRead => waitingRead.IsCompleted);
        }

        reads.Add(read);
    }

    /// <summary>Runs the reads that wait for one of the events, each at most once.</summary>
    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state)
    {
        // Remove all affected reads before running any of them. A read that finds no data adds itself again, and would
        // then run a second time for a later event in this list.
        List<IWaitingRead>? affected = null;
        for (var i = 0; i < events.Count && _readsByWaitKey.Count > 0; i++)
        {
            if (events[i] is SnapshotInstalled)
            {
                (affected ??= []).AddRange(_readsByWaitKey.Values.SelectMany(static reads => reads));
                _readsByWaitKey.Clear();
            }
            else if (events[i].WaitKey is { } key && _readsByWaitKey.Remove(key, out var reads))
            {
                (affected ??= []).AddRange(reads);
            }
        }

        foreach (var read in CollectionsMarshal.AsSpan(affected))
        {
            try
            {
                read.Callback.OnReadReady(state);
            }
            catch (HistoryReadException)
            {
                // The member does not learn of the damage here. The client's retry or the scrub finds it again, and
                // starts the repair.
                read.OnFailed(Member.HistoryDamagedFailure);
            }
        }
    }

    /// <summary>Fails all waiting reads, because the member has stopped or is isolated.</summary>
    public void FailAll(in Failure failure)
    {
        foreach (var read in _readsByWaitKey.Values.SelectMany(static reads => reads))
        {
            read.OnFailed(failure);
        }

        _readsByWaitKey.Clear();
    }

    /// <summary>
    /// Removes the dictionary entries that hold only canceled or completed reads. Normally, the next event for a topic
    /// removes its entry. Without this cleanup, the entry of an idle topic would stay forever.
    /// </summary>
    private void RemoveAbandonedReads()
    {
        foreach (var (name, reads) in _readsByWaitKey)
        {
            if (reads.TrueForAll(static read => read.IsCompleted))
            {
                _readsByWaitKey.Remove(name);
            }
        }

        _sweepThreshold = Math.Max(MinSweepThreshold, 2 * _readsByWaitKey.Count);
    }
}

internal interface IWaitingRead : IStateReadCallback
{
    /// <summary>Whether the read has completed or was canceled.</summary>
    bool IsCompleted { get; }

    /// <summary>
    /// The callback through which to run the read. It queues the read behind the other reads of the same flow (usually
    /// one user), so that an event that wakes thousands of reads does not hold up the event loop.
    /// </summary>
    IStateReadCallback Callback { get; }
}

/// <summary>
/// A read that is repeated after each relevant state change, until its function returns a non-null value.
/// </summary>
internal sealed class WaitingReadCompletionSource<T> : TaskCompletionSource<ReadOutcome<T>>, IWaitingRead
    where T : class
{
    private readonly string _waitKey;
    private readonly WaitingReads _waitingReads;
    private Func<IStateView, T?>? _read;

    public WaitingReadCompletionSource(string waitKey, Func<IStateView, T?> read, RuntimeContext services)
        : base(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        _waitKey = waitKey;
        _waitingReads = services.WaitingReads;
        _read = read;
        Callback = services.Reads.BindToCurrentFlow(this);
    }

    public bool IsCompleted => Task.IsCompleted;

    public IStateReadCallback Callback { get; }

    /// <summary>
    /// Ends the wait. The canceled read stays in <see cref="WaitingReads"/> until the next event or cleanup. It
    /// therefore drops its read function now, so that the request that the function refers to can be garbage collected.
    /// </summary>
    public void Cancel(CancellationToken token)
    {
        _read = null;
        TrySetCanceled(token);
    }

    public void OnReadReady(IStateView state)
    {
        if (IsCompleted || _read is not { } read)
        {
            return;
        }

        try
        {
            if (read(state) is { } value)
            {
                TrySetResult(new ReadOutcome<T>(value, null));
            }
            else
            {
                _waitingReads.Add(_waitKey, this);
            }
        }
#pragma warning disable CA1031 // Pass any exception to the caller, so that the event loop keeps running.
        catch (Exception failure) when (failure is not HistoryReadException)
#pragma warning restore CA1031
        {
            TrySetException(failure);
        }
    }

    public void OnFailed(in Failure failure) => TrySetResult(new ReadOutcome<T>(default, failure));
}
