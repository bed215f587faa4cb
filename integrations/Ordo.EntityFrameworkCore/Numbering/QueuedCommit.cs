using System.Collections.Concurrent;

namespace Ordo.EntityFrameworkCore;

/// <summary>The documents of a committed transaction, while they wait for their first request.</summary>
internal sealed class QueuedCommit(IReadOnlyList<NumberingRecord> records)
{
    public IReadOnlyList<NumberingRecord> Records => records;

    /// <summary>The results so far. A run never touches the entities, because it can outlast the wait for it.</summary>
    public ConcurrentQueue<(Guid Key, RowChange Change)> Results { get; } = new();

    /// <summary>Completes when no more results will arrive. It never fails.</summary>
    public TaskCompletionSource Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
