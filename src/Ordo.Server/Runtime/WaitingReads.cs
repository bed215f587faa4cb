using System.Runtime.InteropServices;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// Reads that have found nothing yet. Each runs again after an event with its <see cref="StateEvent.WaitKey"/>. Only
/// the event loop uses this class.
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
            reads.RemoveAll(static waitingRead => waitingRead.IsCompleted); // Before the list doubles, so that readers who come and go leave nothing.
        }

        reads.Add(read);
    }

    /// <summary>Runs the reads that wait for one of the events, each at most once.</summary>
    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state)
    {
        // A read that still finds nothing adds itself again, so all reads are taken out before the first one runs.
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
            read.OnReadReady(state);
        }
    }

    /// <summary>The member stops: everybody who waits gets a failure.</summary>
    public void FailAll(in Failure failure)
    {
        foreach (var read in _readsByWaitKey.Values.SelectMany(static reads => reads))
        {
            read.OnFailed(failure);
        }

        _readsByWaitKey.Clear();
    }

    /// <summary>A read may wait for an event that never comes, so its key would never be removed.</summary>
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
    /// <summary>Whether nobody waits for it any more.</summary>
    bool IsCompleted { get; }
}

/// <summary>A read that is run until it finds something.</summary>
internal sealed class WaitingReadCompletionSource<T>(string name, Func<IStateView, T?> read, WaitingReads waitingReads)
    : TaskCompletionSource<ReadOutcome<T>>(TaskCreationOptions.RunContinuationsAsynchronously),
        IWaitingRead
    where T : class
{
    public bool IsCompleted => Task.IsCompleted;

    public void OnReadReady(IStateView state)
    {
        if (IsCompleted)
        {
            return;
        }

        try
        {
            if (read(state) is { } value)
            {
                TrySetResult(new ReadOutcome<T>(value, null, state.Position));
            }
            else
            {
                waitingReads.Add(name, this);
            }
        }
#pragma warning disable CA1031 // As in ReadTask: the face gets its own exception, and the loop goes on.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            TrySetException(failure);
        }
    }

    public void OnFailed(in Failure failure) => TrySetResult(new ReadOutcome<T>(default, failure));
}
