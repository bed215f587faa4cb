using System.Runtime.InteropServices;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// Reads that found nothing yet. They run again when a command has changed what they wait for; only the loop uses it.
/// </summary>
internal sealed class WaitingReads
{
    private const int MinSweepThreshold = 64;

    private readonly Dictionary<string, List<IWaitingRead>> _readsByTopicName = [];
    private int _sweepThreshold = MinSweepThreshold;
    private OrdoState? _lastSeenState;

    public void Add(string name, IWaitingRead read)
    {
        if (_readsByTopicName.Count >= _sweepThreshold)
        {
            RemoveAbandonedReads();
        }

        ref var reads = ref CollectionsMarshal.GetValueRefOrAddDefault(_readsByTopicName, name, out _);
        reads ??= [];
        if (reads.Count == reads.Capacity)
        {
            reads.RemoveAll(static waitingRead => waitingRead.IsCompleted); // Before the list doubles, so that readers who come and go leave nothing.
        }

        reads.Add(read);
    }

    /// <summary>
    /// Runs those whose time may have come; all, when the state is another one since a snapshot was installed.
    /// </summary>
    public void RerunReadsAffectedByChanges(OrdoState state)
    {
        if (_readsByTopicName.Count > 0 && !ReferenceEquals(state, _lastSeenState))
        {
            state.ChangedTopicNames.UnionWith(_readsByTopicName.Keys);
        }

        _lastSeenState = state;
        foreach (var name in state.ChangedTopicNames)
        {
            if (_readsByTopicName.Remove(name, out var reads))
            {
                reads.ForEach(read => read.OnReadReady(state));
            }
        }

        state.ChangedTopicNames.Clear();
    }

    /// <summary>The member stops: everybody who waits gets a failure.</summary>
    public void FailAll(in Failure failure)
    {
        foreach (var read in _readsByTopicName.Values.SelectMany(static reads => reads))
        {
            read.OnFailed(failure);
        }

        _readsByTopicName.Clear();
    }

    /// <summary>A reader may wait for a topic that is never created, so no change would remove its name.</summary>
    private void RemoveAbandonedReads()
    {
        foreach (var (name, reads) in _readsByTopicName)
        {
            if (reads.TrueForAll(static read => read.IsCompleted))
            {
                _readsByTopicName.Remove(name);
            }
        }

        _sweepThreshold = Math.Max(MinSweepThreshold, 2 * _readsByTopicName.Count);
    }
}

internal interface IWaitingRead : IStateReadCallback
{
    /// <summary>Whether nobody waits for it any more.</summary>
    bool IsCompleted { get; }
}

/// <summary>A read that is run until it finds something.</summary>
internal sealed class WaitingReadCompletionSource<T>(string name, Func<OrdoState, T?> read, WaitingReads waitingReads)
    : TaskCompletionSource<ReadOutcome<T>>(TaskCreationOptions.RunContinuationsAsynchronously),
        IWaitingRead
    where T : class
{
    public bool IsCompleted => Task.IsCompleted;

    public void OnReadReady(OrdoState state)
    {
        if (IsCompleted)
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
