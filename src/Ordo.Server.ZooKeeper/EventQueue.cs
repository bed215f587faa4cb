using Ordo.Server.FlowControl;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Owns the watches of a connection, and holds their events until the connection sends them.</summary>
/// <param name="memory">Counts the watches and events. Its eviction is what limits them.</param>
internal sealed class EventQueue(ZooKeeperClient client, FairPool.Reservation memory) : IWatcher
{
    /// <summary>An empty queue gives up any capacity above this, because only events are counted.</summary>
    private const int MaxIdleCapacity = 128;

    private readonly Lock _lock = new();
    private readonly Queue<WatchEvent> _events = [];
    private TaskCompletionSource? _notEmpty;
    private long _watchBytes;

    /// <summary>Whether more events can come. A one-time watch counts until its event is in the queue.</summary>
    public bool HasWatches => Volatile.Read(ref _watchBytes) > 0;

    public ZooKeeperClient Client => client;

    public TreeAccess? Access => client.Disconnected.IsCancellationRequested ? null : client.Access;

    public void Notify(in WatchEvent watchEvent)
    {
        Reserve(Measure(watchEvent));
        lock (_lock)
        {
            _events.Enqueue(watchEvent);
            _notEmpty?.SetResult();
            _notEmpty = null;
        }
    }

    public void OnEventsMissed() => client.Disconnect("The watches of the client have missed changes.");

    public void OnMemoryChanged(long bytes)
    {
        Interlocked.Add(ref _watchBytes, bytes);
        if (bytes < 0)
        {
            memory.Release(-bytes);
        }
        else
        {
            Reserve(bytes);
        }
    }

    /// <summary>Takes the oldest event, unless it lies after the given log position.</summary>
    public bool TryDequeue(ulong upToPosition, out WatchEvent watchEvent)
    {
        lock (_lock)
        {
            if (!_events.TryPeek(out watchEvent) || watchEvent.Position > upToPosition)
            {
                return false;
            }

            _events.Dequeue();
            if (_events.Capacity > Math.Max(MaxIdleCapacity, 4 * _events.Count))
            {
                _events.TrimExcess();
            }
        }

        memory.Release(Measure(watchEvent));
        return true;
    }

    /// <summary>Returns a task that completes when the queue has an event. The caller may abandon the task.</summary>
    public Task WaitForEventAsync()
    {
        lock (_lock)
        {
            if (_events.Count > 0)
            {
                return Task.CompletedTask;
            }

            _notEmpty ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return _notEmpty.Task;
        }
    }

    private static long Measure(in WatchEvent watchEvent) => 64 + (sizeof(char) * watchEvent.Path.Length);

    private void Reserve(long bytes)
    {
        memory.Add(bytes);
        if (memory.IsEvicted)
        {
            client.OnEvicted();
        }
    }
}
