using System.Runtime.InteropServices;
using System.Text;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>A recent change of the tree. Its readers match only <c>world:anyone</c>, so it needs no ACLs.</summary>
/// <param name="RestrictedPath">
/// The highest node from the watched one down to the changed one that not everyone could read at the time, or null.
/// </param>
internal readonly record struct RecordedChange(ulong Position, TreeChange Change, string? RestrictedPath);

/// <summary>Keeps the recent changes of the tree, and wakes the reads that wait for one. It is thread-safe.</summary>
/// <remarks>
/// The changes are not replicated, but all members record the same ones at the same positions, so a watch can move
/// between members. Changes are appended to chunks of bytes, which spares the garbage collector an object per change.
/// Written bytes never change, so readers decode them outside the lock.
/// </remarks>
internal sealed class RecentTreeChanges : IStateListener
{
    public const int MaxBytes = 4 * 1024 * 1024;

    private const int ChunkBytes = 64 * 1024;
    private const int MaxChunks = MaxBytes / ChunkBytes;

    /// <summary>The largest encoded size of the position and the length that precede each change.</summary>
    private const int MaxHeaderBytes = 15;

    /// <summary>
    /// All waits end whenever this many chunks have been written. The watcher of a quiet path thus gets a new position
    /// long before its previous one is trimmed, and can continue at another member.
    /// </summary>
    private const int ChunksPerWakeUp = MaxChunks / 4;

    /// <summary>
    /// A wait for a deeper subtree is a wait for its ancestor at this depth. This bounds the lookups for each change.
    /// </summary>
    private const int MaxSubtreeDepth = 8;

    private readonly Lock _lock = new();
    private readonly List<Chunk> _chunks = [];
    private readonly ByteWriter _scratch = new();
    private readonly Dictionary<string, HashSet<Waiter>> _nodeWaiters = [];
    private readonly Dictionary<string, HashSet<Waiter>> _subtreeWaiters = [];
    private long _createdChunkCount;

    /// <summary>Every change after this position is still recorded.</summary>
    private ulong _startPosition;

    /// <summary>The position of the last command whose changes have all been recorded.</summary>
    private ulong _endPosition;

    /// <summary>Changes whenever all waits end so that their clients get a new position.</summary>
    public long Epoch => Volatile.Read(ref _createdChunkCount) / ChunksPerWakeUp;

    public void OnEvents(IReadOnlyList<StateEvent> events, IStateView state)
    {
        lock (_lock)
        {
            for (var i = 0; i < events.Count; i++)
            {
                if (events[i] is TreeChanged changed)
                {
                    Record(changed);
                }
                else if (events[i] is SnapshotInstalled snapshot)
                {
                    WakeAll();
                    _chunks.Clear();
                    _startPosition = _endPosition = snapshot.Position;
                }
            }
        }
    }

    /// <summary>Returns the changes of a node or a subtree after a position, or null if some may be lost.</summary>
    public IEnumerable<RecordedChange>? ReadAfter(ulong position, string path, bool isRecursive)
    {
        lock (_lock)
        {
            if (position < _startPosition)
            {
                return null;
            }

            var chunks = _chunks.Where(chunk => chunk.LastPosition > position);
            return Decode([.. chunks.Select(chunk => chunk.Bytes.WrittenMemory)], position, path, isRecursive);
        }
    }

    /// <summary>Waits for the next change of a node or a subtree. The wait may end earlier.</summary>
    /// <param name="ending">Ends the wait without an exception.</param>
    /// <returns>A position up to which there was no such change since the call. A reader can skip to it.</returns>
    public async Task<ulong> WaitAsync(string path, bool isRecursive, CancellationToken ending)
    {
        var waiter = isRecursive
            ? new Waiter(LimitDepth(path).ToString(), _subtreeWaiters)
            : new Waiter(path, _nodeWaiters);
        lock (_lock)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(waiter.Table, waiter.Path, out _) ??= []).Add(waiter);
        }

        await using var registration = ending.Register(() =>
        {
            lock (_lock)
            {
                Wake(waiter);
            }
        });
        return await waiter.Task;
    }

    private static ReadOnlySpan<char> LimitDepth(ReadOnlySpan<char> path)
    {
        for (var depth = path.Count('/'); depth > MaxSubtreeDepth; depth--)
        {
            path = TreePath.GetParent(path);
        }

        return path;
    }

    private static IEnumerable<RecordedChange> Decode(
        List<ReadOnlyMemory<byte>> chunks,
        ulong after,
        string watchedPath,
        bool isRecursive
    )
    {
        var watched = Encoding.UTF8.GetBytes(watchedPath);
        var descendantPrefix = Encoding.UTF8.GetBytes(watchedPath.TrimEnd('/') + '/');
        foreach (var chunk in chunks)
        {
            var offset = 0;
            while (offset < chunk.Length)
            {
                var reader = new ByteReader(chunk.Span[offset..]);
                var position = reader.ReadVarUInt64();
                var change = reader.ReadLengthPrefixedBytes();
                offset += reader.Position;

                // Comparing the encoded path makes it cheap to skip the changes of other nodes.
                var path = new ByteReader(change).ReadLengthPrefixedBytes();
                var isWatched = path.SequenceEqual(watched) || (isRecursive && path.StartsWith(descendantPrefix));
                if (isWatched && position > after)
                {
                    yield return ReadChange(change, position, watchedPath);
                }
            }
        }
    }

    private static RecordedChange ReadChange(ReadOnlySpan<byte> bytes, ulong position, string watchedPath)
    {
        var reader = new ByteReader(bytes);
        var path = reader.ReadString();
        var change = new TreeChange((TreeChangeKind)reader.ReadByte(), path);
        var restrictedLength = 0;
        while (reader.RemainingBytes > 0)
        {
            var length = (int)reader.ReadVarUInt64();
            restrictedLength = length >= watchedPath.Length ? length : restrictedLength;
        }

        return new RecordedChange(position, change, restrictedLength == 0 ? null : path[..restrictedLength]);
    }

    private void Record(TreeChanged changed)
    {
        // An earlier event may have come from the same command. A waiter that is woken now must not skip that command.
        _endPosition = changed.Position - 1;
        foreach (var change in changed.Changes)
        {
            Append(change, changed.Position);
            WakeWaitersOf(change.Path);
        }

        _endPosition = changed.Position;
    }

    private void Append(in TreeChange change, ulong position)
    {
        _scratch.Clear();
        _scratch.WriteString(change.Path);
        _scratch.WriteByte((byte)change.Kind);
        for (var restriction = change.Restriction; restriction is not null; restriction = restriction.Above)
        {
            _scratch.WriteVarUInt64((ulong)restriction.PathLength);
        }

        if (_chunks.Count == 0 || _chunks[^1].Bytes.Length + MaxHeaderBytes + _scratch.Length > ChunkBytes)
        {
            AddChunk();
        }

        var chunk = _chunks[^1];
        chunk.Bytes.WriteVarUInt64(position);
        chunk.Bytes.WriteLengthPrefixedBytes(_scratch.WrittenSpan);
        chunk.LastPosition = position;
    }

    private void AddChunk()
    {
        if (_chunks.Count == MaxChunks)
        {
            // If a command continues in the next chunk, this makes its remaining changes unreadable as well.
            _startPosition = _chunks[0].LastPosition;
            _chunks.RemoveAt(0);
        }

        _chunks.Add(new Chunk());
        if (++_createdChunkCount % ChunksPerWakeUp == 0)
        {
            WakeAll();
        }
    }

    private void WakeWaitersOf(string changedPath)
    {
        WakeWaitersAt(changedPath, _nodeWaiters);
        var path = LimitDepth(changedPath);
        while (_subtreeWaiters.Count > 0 && !path.IsEmpty)
        {
            WakeWaitersAt(path, _subtreeWaiters);
            path = path is TreePath.Root ? [] : TreePath.GetParent(path);
        }
    }

    private void WakeWaitersAt(ReadOnlySpan<char> path, Dictionary<string, HashSet<Waiter>> table)
    {
        if (table.Count > 0 && table.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(path, out var waiters))
        {
            foreach (var waiter in waiters)
            {
                Wake(waiter);
            }
        }
    }

    private void WakeAll()
    {
        foreach (var waiter in _nodeWaiters.Values.Concat(_subtreeWaiters.Values).SelectMany(static waiters => waiters))
        {
            Wake(waiter);
        }
    }

    /// <summary>Completes and removes a waiter. Both collections allow removals during an enumeration.</summary>
    private void Wake(Waiter waiter)
    {
        if (!waiter.TrySetResult(_endPosition))
        {
            return;
        }

        var waiters = waiter.Table[waiter.Path];
        waiters.Remove(waiter);
        if (waiters.Count == 0)
        {
            waiter.Table.Remove(waiter.Path);
        }
    }

    private sealed class Chunk
    {
        public ByteWriter Bytes { get; } = new(ChunkBytes);

        public ulong LastPosition { get; set; }
    }

    private sealed class Waiter(string path, Dictionary<string, HashSet<Waiter>> table)
        : TaskCompletionSource<ulong>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string Path => path;

        public Dictionary<string, HashSet<Waiter>> Table => table;
    }
}
