using System.Runtime.InteropServices;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>
/// Reads that found nothing yet. They run again when a command has changed what they wait for; only the loop uses it.
/// </summary>
internal sealed class WaitingReads
{
    private const int MinNamesToSweep = 64;

    private readonly Dictionary<string, List<IWaitingRead>> _byName = [];
    private int _namesToSweep = MinNamesToSweep;
    private OrdoState? _state;

    public void Add(string name, IWaitingRead read)
    {
        if (_byName.Count >= _namesToSweep)
        {
            RemoveAbandonedNames();
        }

        ref var reads = ref CollectionsMarshal.GetValueRefOrAddDefault(_byName, name, out _);
        reads ??= [];
        if (reads.Count == reads.Capacity)
        {
            reads.RemoveAll(static each => each.IsOver); // Before the list doubles, so that readers who come and go leave nothing.
        }

        reads.Add(read);
    }

    /// <summary>
    /// Runs those whose time may have come; all, when the state is another one since a snapshot was installed.
    /// </summary>
    public void Run(OrdoState state)
    {
        if (_byName.Count > 0 && !ReferenceEquals(state, _state))
        {
            state.Changed.UnionWith(_byName.Keys);
        }

        _state = state;
        foreach (var name in state.Changed)
        {
            if (_byName.Remove(name, out var reads))
            {
                reads.ForEach(read => read.Run(state));
            }
        }

        state.Changed.Clear();
    }

    /// <summary>The member stops: everybody who waits gets a failure.</summary>
    public void End(in Failure failure)
    {
        foreach (var read in _byName.Values.SelectMany(static reads => reads))
        {
            read.Failed(failure);
        }

        _byName.Clear();
    }

    /// <summary>A reader may wait for a topic that is never created, so no change would remove its name.</summary>
    private void RemoveAbandonedNames()
    {
        foreach (var (name, reads) in _byName)
        {
            if (reads.TrueForAll(static read => read.IsOver))
            {
                _byName.Remove(name);
            }
        }

        _namesToSweep = Math.Max(MinNamesToSweep, 2 * _byName.Count);
    }
}

internal interface IWaitingRead : IReadCaller
{
    /// <summary>Whether nobody waits for it any more.</summary>
    bool IsOver { get; }
}

/// <summary>A read that is run until it finds something.</summary>
internal sealed class WaitingTask<T>(string name, Func<OrdoState, T?> read, WaitingReads waiting)
    : TaskCompletionSource<ReadOutcome<T>>(TaskCreationOptions.RunContinuationsAsynchronously),
        IWaitingRead
    where T : class
{
    public bool IsOver => Task.IsCompleted;

    public void Run(OrdoState state)
    {
        if (IsOver)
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
                waiting.Add(name, this);
            }
        }
#pragma warning disable CA1031 // As in ReadTask: the face gets its own exception, and the loop goes on.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            TrySetException(failure);
        }
    }

    public void Failed(in Failure failure) => TrySetResult(new ReadOutcome<T>(default, failure));
}
