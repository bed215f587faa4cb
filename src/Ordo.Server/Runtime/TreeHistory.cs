using System.Runtime.InteropServices;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Server.Runtime;

/// <summary>Keeps the recent changes of the tree, and wakes the reads that wait for one. It is thread-safe.</summary>
/// <remarks>
/// The history is not replicated, but all members record the same changes at the same positions, so a watch can move
/// between members. Changes are appended to chunks of bytes, which spares the garbage collector an object per change.
/// Written bytes never change, so readers decode them outside the lock.
/// </remarks>
internal sealed class TreeHistory : IStateListener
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

    private readonly Lock _lock = new();
    private readonly List<Chunk> _chunks = [];
    private readonly ByteWriter _scratch = new();
    private readonly Dictionary<string, HashSet<Waiter>> _waitersByPath = [];
    private long _createdChunkCount;

    /// <summary>The history has every change after this position.</summary>
    private ulong _startPosition;

    /// <summary>The position of the last command whose changes have all been recorded.</summary>
    private ulong _endPosition;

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

    /// <summary>Returns the changes after a position, or null if the history lacks some of them.</summary>
    public IEnumerable<(ulong Position, TreeChange Change)>? ReadAfter(ulong position)
    {
        lock (_lock)
        {
            if (position < _startPosition)
            {
                return null;
            }

            var chunks = _chunks.Where(chunk => chunk.LastPosition > position);
            return Decode([.. chunks.Select(chunk => chunk.Bytes.WrittenMemory)], position);
        }
    }

    /// <summary>Waits for the next change of a node or a subtree. The wait may end earlier.</summary>
    /// <param name="ending">Ends the wait without an exception.</param>
    /// <returns>A position up to which there was no such change since the call. A reader can skip to it.</returns>
    public async Task<ulong> WaitAsync(string path, bool isRecursive, CancellationToken ending)
    {
        var waiter = new Waiter(path, isRecursive);
        lock (_lock)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_waitersByPath, path, out _) ??= []).Add(waiter);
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

    private static IEnumerable<(ulong, TreeChange)> Decode(List<ReadOnlyMemory<byte>> chunks, ulong after)
    {
        foreach (var chunk in chunks)
        {
            var offset = 0;
            while (offset < chunk.Length)
            {
                var reader = new ByteReader(chunk.Span[offset..]);
                var position = reader.ReadVarUInt64();
                var change = reader.ReadLengthPrefixedBytes();
                offset += reader.Position;
                if (position > after)
                {
                    yield return (position, TreeChange.Read(change));
                }
            }
        }
    }

    private void Record(TreeChanged changed)
    {
        // An earlier event may have come from the same command. A waiter that is woken now must not skip that command.
        _endPosition = changed.Position - 1;
        for (var i = 0; i < changed.Changes.Count; i++)
        {
            var change = changed.Changes[i];
            _scratch.Clear();
            change.WriteTo(_scratch);
            if (_chunks.Count == 0 || _chunks[^1].Bytes.Length + MaxHeaderBytes + _scratch.Length > ChunkBytes)
            {
                AddChunk();
            }

            var chunk = _chunks[^1];
            chunk.Bytes.WriteVarUInt64(changed.Position);
            chunk.Bytes.WriteLengthPrefixedBytes(_scratch.WrittenSpan);
            chunk.LastPosition = changed.Position;
            if (_waitersByPath.Count > 0)
            {
                WakeWaitersOf(change.Path);
            }
        }

        _endPosition = changed.Position;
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
        var waitersByPath = _waitersByPath.GetAlternateLookup<ReadOnlySpan<char>>();
        for (
            var path = changedPath.AsSpan();
            !path.IsEmpty;
            path = path is TreePath.Root ? [] : TreePath.GetParent(path)
        )
        {
            if (!waitersByPath.TryGetValue(path, out var waiters))
            {
                continue;
            }

            foreach (var waiter in waiters)
            {
                if (waiter.IsRecursive || path.Length == changedPath.Length)
                {
                    Wake(waiter);
                }
            }
        }
    }

    private void WakeAll()
    {
        foreach (var waiter in _waitersByPath.Values.SelectMany(static waiters => waiters))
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

        var waiters = _waitersByPath[waiter.Path];
        waiters.Remove(waiter);
        if (waiters.Count == 0)
        {
            _waitersByPath.Remove(waiter.Path);
        }
    }

    private sealed class Chunk
    {
        public ByteWriter Bytes { get; } = new(ChunkBytes);

        public ulong LastPosition { get; set; }
    }

    private sealed class Waiter(string path, bool isRecursive)
        : TaskCompletionSource<ulong>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string Path => path;

        public bool IsRecursive => isRecursive;
    }
}
