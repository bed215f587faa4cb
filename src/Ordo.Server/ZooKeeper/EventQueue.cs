using System.Threading.Channels;
using Ordo.StateMachine;

namespace Ordo.Server.ZooKeeper;

/// <summary>Owns the watches of a connection, and holds their events until the connection sends them.</summary>
internal sealed class EventQueue(WatchedTree tree, ZooKeeperClient client) : IWatcher, IDisposable
{
    /// <summary>
    /// A client with more unsent events is disconnected. This is enough for the largest command's events.
    /// </summary>
    private const int MaxEvents = 8 * TreeRules.MaxEphemeralsPerLease;

    private readonly Channel<WatchEvent> _events = Channel.CreateBounded<WatchEvent>(MaxEvents);
    private readonly UnsentEventLimiter.Account _memory = tree.UnsentEvents.OpenAccount();
    private Task _notEmpty = Task.CompletedTask;

    public ZooKeeperClient Client => client;

    public TreeAccess? Access => client.Access;

    public void Notify(in WatchEvent watchEvent)
    {
        if (!_memory.TryReserve(Measure(watchEvent)) || !_events.Writer.TryWrite(watchEvent))
        {
            client.Disconnect("The client does not read its watch events fast enough.");
        }
    }

    public void OnEvicted() => client.Disconnect("One transaction has triggered too many watches on this member.");

    /// <summary>Takes the oldest event, unless it lies after the given log position.</summary>
    public bool TryDequeue(ulong upToPosition, out WatchEvent watchEvent)
    {
        if (!_events.Reader.TryPeek(out watchEvent) || watchEvent.Position > upToPosition)
        {
            return false;
        }

        _memory.Release(Measure(watchEvent));
        return _events.Reader.TryRead(out _);
    }

    /// <summary>Returns a task that completes when the queue has an event. The caller may abandon the task.</summary>
    public Task WaitForEventAsync() =>
        _notEmpty = _notEmpty.IsCompleted ? _events.Reader.WaitToReadAsync().AsTask() : _notEmpty;

    public void Dispose()
    {
        tree.UseWatches((watches, _) => watches.Remove(this));
        _memory.Dispose();
    }

    private static long Measure(in WatchEvent watchEvent) => 64 + (sizeof(char) * watchEvent.Path.Length);
}
