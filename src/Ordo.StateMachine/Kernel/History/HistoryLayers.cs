using System.Collections.Generic;
using System.Linq;

namespace Ordo.StateMachine;

/// <summary>Where one member keeps its history. This differs between members, and never affects a result.</summary>
/// <remarks>
/// Commands add items to the <em>tail</em> in memory. A snapshot freezes the tail, and another thread writes it to the
/// store. Until then, reads also search the frozen tail.
/// </remarks>
public sealed class HistoryLayers
{
    /// <summary>A larger tail is not reused, because an idle member would keep its memory.</summary>
    private const long MaxReusedTailBytes = 32 * 1024 * 1024;

    private readonly List<FrozenTail> _frozen = [];

    /// <summary>
    /// A stored tail whose memory the next tail takes over. That saves allocating and growing large arrays, and the
    /// full garbage collections that they cause.
    /// </summary>
    private MemoryHistory? _spare;

    internal HistoryLayers() => Reader = Tail;

    /// <summary>The history on disk, or null if the state has all of its history in memory.</summary>
    public IHistoryReader? Store { get; private set; }

    /// <summary>Reads all layers. It is valid until the layers change.</summary>
    public IHistoryReader Reader { get; private set; }

    /// <summary>The size of the items that were added since the last snapshot began.</summary>
    public long TailBytes => Tail.SizeBytes;

    /// <summary>The tails that wait for the store. There are several only after snapshots have failed.</summary>
    public IReadOnlyList<FrozenTail> FrozenTails => _frozen;

    /// <summary>Whether items were deleted since the last snapshot began.</summary>
    public bool HasDeletions { get; internal set; }

    internal MemoryHistory Tail { get; private set; } = new();

    /// <summary>Sets the store that holds the history as of the snapshot from which the state was loaded.</summary>
    public void AttachStore(IHistoryReader store)
    {
        Store = store;
        UpdateReader();
    }

    /// <summary>Frees the frozen tails that the store now contains. No other thread may still read them.</summary>
    public void ReleaseStoredTails()
    {
        _spare ??= _frozen
            .Find(static tail => tail is { IsStored: true, Items.SizeBytes: <= MaxReusedTailBytes })
            ?.Items;
        _frozen.RemoveAll(static tail => tail.IsStored);
        UpdateReader();
    }

    internal void Freeze()
    {
        HasDeletions = false;
        if (TailBytes > 0)
        {
            _frozen.Add(new FrozenTail(Tail));
            Tail = _spare is null ? new MemoryHistory() : new MemoryHistory(recycled: _spare);
            _spare = null;
            UpdateReader();
        }
    }

    private void UpdateReader()
    {
        IHistoryReader?[] oldestFirst = [Store, .. _frozen.Select(static tail => tail.Items), Tail];
        Reader = oldestFirst
            .OfType<IHistoryReader>()
            .Aggregate(static (older, newer) => new LayeredHistory(newer, older));
    }
}

/// <summary>A tail to which no more items are added.</summary>
public sealed class FrozenTail(MemoryHistory items)
{
    private volatile bool _isStored;

    public MemoryHistory Items => items;

    public bool IsStored => _isStored;

    /// <summary>Records that reads of the store find all retained items. Any thread may call this method.</summary>
    public void MarkStored() => _isStored = true;
}

/// <summary>What a snapshot must write to bring a store up to the snapshot's log position.</summary>
/// <param name="Store">The <see cref="HistoryLayers.Store"/> of the state.</param>
/// <param name="Tails">The tails, oldest first. An earlier attempt may have stored some of them.</param>
/// <param name="Counts">
/// How many items are retained, including keys that have just expired. A store with many more should reclaim space.
/// </param>
public sealed record HistoryUpdate(
    IHistoryReader? Store,
    IReadOnlyList<FrozenTail> Tails,
    HistoryRetention Retention,
    HistoryCounts Counts
);
