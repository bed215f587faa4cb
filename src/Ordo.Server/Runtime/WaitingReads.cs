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

    private readonly Dictionary<string, List<IWaitingRead>> _byName = [];
    private int _sweepThreshold = MinSweepThreshold;
    private OrdoState? _state;

    public void Add(string name, IWaitingRead read)
    {
        if (_byName.Count >= _sweepThreshold)
        {
            RemoveAbandonedNames();
        }

        ref var reads = ref CollectionsMarshal.GetValueRefOrAddDefault(_byName, name, out _);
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
    public void RunChanged(OrdoState state)
    {
        if (_byName.Count > 0 && !ReferenceEquals(state, _state))
        {
            state.ChangedTopics.UnionWith(_byName.Keys);
        }

        _state = state;
        foreach (var name in state.ChangedTopics)
        {
            if (_byName.Remove(name, out var reads))
            {
                reads.ForEach(read => read.Run(state));
            }
        }

        state.ChangedTopics.Clear();
    }

    /// <summary>The member stops: everybody who waits gets a failure.</summary>
    public void FailAll(in Failure failure)
    {
        foreach (var read in _byName.Values.SelectMany(static reads => reads))
        {
            read.OnFailed(failure);
        }

        _byName.Clear();
    }

    /// <summary>A reader may wait for a topic that is never created, so no change would remove its name.</summary>
    private void RemoveAbandonedNames()
    {
        foreach (var (name, reads) in _byName)
        {
            if (reads.TrueForAll(static read => read.IsCompleted))
            {
                _byName.Remove(name);
            }
        }

        _sweepThreshold = Math.Max(MinSweepThreshold, 2 * _byName.Count);
    }
}

internal interface IWaitingRead : IReadCallback
{
    /// <summary>Whether nobody waits for it any more.</summary>
    bool IsCompleted { get; }
}

/// <summary>A read that is run until it finds something.</summary>
internal sealed class WaitingReadTask<T>(string name, Func<OrdoState, T?> read, WaitingReads waitingReads)
    : TaskCompletionSource<ReadOutcome<T>>(TaskCreationOptions.RunContinuationsAsynchronously),
        IWaitingRead
    where T : class
{
    public bool IsCompleted => Task.IsCompleted;

    public void Run(OrdoState state)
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
