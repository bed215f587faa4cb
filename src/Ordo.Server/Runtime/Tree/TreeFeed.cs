using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>A version of the tree, and the log position from which the member has had it.</summary>
/// <remarks>Never keep one across an <c>await</c>. An old version can hold as much memory as the current one.</remarks>
internal sealed record PublishedTree(TreeVersion Tree, ulong Position);

/// <summary>The changes of one command, and their estimated memory.</summary>
internal sealed record ChangeBatch(ulong Position, IReadOnlyList<TreeChange> Changes, long SizeBytes);

/// <summary>Publishes the member's latest tree, and queues its changes for subscribers. It is thread-safe.</summary>
/// <remarks>
/// The event loop only appends to one queue, which each subscriber reads at its own pace. A subscriber that falls too
/// far behind misses changes, and the others are not affected.
/// </remarks>
/// <param name="heapBytes">The heap size that the member plans for.</param>
internal sealed class TreeFeed(long heapBytes) : IStateListener
{
    /// <summary>The smallest size limit. The paths of the largest command take about half of it.</summary>
    private const long MinQueueBytes = 16 * 1024 * 1024;

    // These are estimates of the memory without paths and ACLs.
    private const int BatchBytes = 128;
    private const int ChangeBytes = 56;

    private readonly Lock _lock = new();
    private readonly LinkedList<ChangeBatch> _batches = [];
    private readonly HashSet<Subscription> _subscriptions = [];
    private volatile PublishedTree _current = new(Tree: null!, Position: 0);
    private long _queuedBytes;

    /// <summary>The latest version. Its tree is null until the member has loaded its state.</summary>
    public PublishedTree Current => _current;

    /// <summary>The size limit of the queue.</summary>
    public long MaxBytes { get; } = Math.Max(heapBytes / 24, MinQueueBytes);

    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state)
    {
        lock (_lock)
        {
            var position = _current.Position;
            var previousLast = _batches.Last;
            for (var i = 0; i < events.Count; i++)
            {
                if (events[i] is TreeChanged changed)
                {
                    position = changed.Position;
                    Append(changed);
                }
                else if (events[i] is SnapshotInstalled snapshot)
                {
                    position = snapshot.Position;
                    _subscriptions.ToList().ForEach(subscription => subscription.Drop());
                }
            }

            _current = new PublishedTree(state.Tree, position);
            if (_batches.Count > 0)
            {
                Distribute(firstNew: previousLast is null ? _batches.First : previousLast.Next);
            }
        }
    }

    private void Append(TreeChanged changed)
    {
        if (_subscriptions.Count == 0)
        {
            return;
        }

        var changeBytes = changed.Changes.Sum(change => ChangeBytes + (sizeof(char) * change.Path.Length));
        var bytes = BatchBytes + changeBytes + changed.RestrictionBytes;
        _batches.AddLast(new ChangeBatch(changed.Position, changed.Changes, bytes));
        _queuedBytes += bytes;
    }

    /// <summary>Notifies the subscribers of new batches, and removes those that all of them have read.</summary>
    private void Distribute(LinkedListNode<ChangeBatch>? firstNew)
    {
        while (_queuedBytes > MaxBytes)
        {
            RemoveOldest();
        }

        var oldestUnread = ulong.MaxValue;
        foreach (var subscription in _subscriptions)
        {
            oldestUnread = Math.Min(oldestUnread, subscription.Offer(firstNew));
        }

        while (_batches.First?.Value.Position < oldestUnread)
        {
            RemoveOldest();
        }
    }

    private void RemoveOldest()
    {
        var batch = _batches.First!.Value;
        _batches.RemoveFirst();
        _queuedBytes -= batch.SizeBytes;
    }

    /// <summary>One reader's place in the queue. It receives nothing until it is started.</summary>
    /// <param name="onBehind">Runs on the event loop when the reader has work to do. It must not block.</param>
    internal sealed class Subscription(TreeFeed feed, Action onBehind)
    {
        private LinkedListNode<ChangeBatch>? _next;
        private bool _hasMissedChanges;

        /// <summary>Subscribes to the changes after the current version, unless some have been missed.</summary>
        public bool TryStart(out PublishedTree current)
        {
            lock (feed._lock)
            {
                current = feed._current;
                if (_hasMissedChanges)
                {
                    return false;
                }

                feed._subscriptions.Add(this);
                return true;
            }
        }

        public void Stop()
        {
            lock (feed._lock)
            {
                feed._subscriptions.Remove(this);
                _next = null;
                _hasMissedChanges = false;
            }
        }

        /// <summary>Returns whether changes up to a position are unread, or whether any have been missed.</summary>
        /// <param name="next">The oldest unread batch. It is null if changes have been missed.</param>
        public bool IsBehind(ulong position, out ChangeBatch? next)
        {
            lock (feed._lock)
            {
                next = _next?.Value;
                return _hasMissedChanges || next?.Position <= position;
            }
        }

        /// <summary>Marks the oldest unread batch as read.</summary>
        public void Advance()
        {
            lock (feed._lock)
            {
                _next = _next?.Next;
            }
        }

        /// <summary>Returns the oldest position that the reader still needs. Only the feed calls this method.</summary>
        public ulong Offer(LinkedListNode<ChangeBatch>? firstNew)
        {
            if (_next is null && firstNew is not null)
            {
                _next = firstNew;
                onBehind();
            }

            if (_next is { List: null })
            {
                Drop();
            }

            return _next?.Value.Position ?? ulong.MaxValue;
        }

        /// <summary>Ends the subscription, because it has missed changes. Only the feed calls this method.</summary>
        public void Drop()
        {
            Stop();
            _hasMissedChanges = true;
            onBehind();
        }
    }
}
