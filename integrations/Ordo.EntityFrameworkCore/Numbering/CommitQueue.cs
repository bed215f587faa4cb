namespace Ordo.EntityFrameworkCore;

/// <summary>Passes the commits of one database to a few workers. Commits that have to wait share a batch.</summary>
/// <remarks>
/// This is group commit. An idle worker starts at once, and under load one query and one transaction serve many
/// commits. The workers thus need only a few of the application's pooled connections.
/// </remarks>
/// <param name="numberBatchAsync">Numbers a batch in the background. Its task never fails.</param>
internal sealed class CommitQueue(Func<IReadOnlyList<QueuedCommit>, Task> numberBatchAsync)
{
    /// <summary>With a single worker, one locked row or slow callback would delay all commits.</summary>
    private const int MaxWorkers = 3;

    /// <summary>Further commits are left to the <see cref="RecoveryService"/>.</summary>
    private const int MaxWaitingCommits = 10_000;

    private readonly Lock _lock = new();
    private readonly Queue<QueuedCommit> _waiting = new();
    private int _workerCount;

    public void Enqueue(QueuedCommit commit)
    {
        lock (_lock)
        {
            if (_waiting.Count == MaxWaitingCommits)
            {
                commit.Completion.SetResult();
                return;
            }

            _waiting.Enqueue(commit);
            if (_workerCount == MaxWorkers)
            {
                return;
            }

            _workerCount++;
        }

        _ = RunWorkerAsync();
    }

    private async Task RunWorkerAsync()
    {
        while (DequeueBatch() is { } batch)
        {
            await numberBatchAsync(batch).ConfigureAwait(false);
            batch.ForEach(commit => commit.Completion.SetResult());
        }
    }

    /// <returns>One large commit or several small ones. Null means that the calling worker must end.</returns>
    private List<QueuedCommit>? DequeueBatch()
    {
        lock (_lock)
        {
            if (!_waiting.TryDequeue(out var first))
            {
                _workerCount--;
                return null;
            }

            List<QueuedCommit> batch = [first];
            var remaining = NumberingRun.BatchSize - first.Records.Count;
            while (_waiting.TryPeek(out var next) && next.Records.Count <= remaining)
            {
                batch.Add(_waiting.Dequeue());
                remaining -= next.Records.Count;
            }

            return batch;
        }
    }
}
