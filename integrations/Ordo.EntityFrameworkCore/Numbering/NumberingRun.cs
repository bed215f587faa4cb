using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Requests and stores numbers in batches, for new commits or for a sequence's overdue documents.</summary>
internal sealed partial class NumberingRun(
    Numberer numberer,
    DocumentStore store,
    ILogger logger,
    CancellationToken cancellationToken
)
{
    public const int BatchSize = 200;

    private const string StoreFailurePrefix = "Failed to store the number";

    /// <summary>
    /// How long a document is left to the process that committed it. This only avoids duplicate work, so safety does
    /// not depend on clocks.
    /// </summary>
    private const long TakeoverDelay = 5 * TimeSpan.MicrosecondsPerSecond;

    /// <summary>Why each of these sequences has failed. This run sends no more requests to them.</summary>
    private readonly Dictionary<string, string> _blockedSequences = new(StringComparer.Ordinal);

    /// <summary>Why each of these counters must not be used. The rest of their sequence continues.</summary>
    private readonly Dictionary<(string? Sequence, string? Series, DateOnly? Date), string> _blockedCounters = [];

    /// <summary>Sends the requests that the commits have counted. No commit may be passed twice.</summary>
    public async Task NumberCommitsAsync(IReadOnlyList<QueuedCommit> commits)
    {
        ReportUpdatesTo(commits);
        foreach (var batch in commits.SelectMany(commit => commit.Records).Chunk(BatchSize))
        {
            var records = await store.FindCommittedAsync(batch, cancellationToken).ConfigureAwait(false);
            if (records.Count < batch.Length)
            {
                LogNotFound(logger, batch.Length - records.Count, store.Context.GetType().Name);
            }

            await PrepareSequencesAsync(records).ConfigureAwait(false);
            foreach (var sequence in records.GroupBy(record => record.Sequence!, record => record.Date))
            {
                if (numberer.Sequences.IsChronological(sequence.Key))
                {
                    await NumberEarlierDatesAsync(sequence.Key, sequence.Min()).ConfigureAwait(false);
                }
            }

            await RequestAndStoreAsync(records).ConfigureAwait(false);
        }
    }

    /// <summary>Retries the documents of a sequence that have failed, or that their process has left behind.</summary>
    public Task NumberOverdueAsync(string sequence)
    {
        // A timestamp far in the future comes from a wrong clock, and must not hide its document.
        var now = numberer.Timestamps.Now;
        var (earliest, latest) = (now - TakeoverDelay, now + TakeoverDelay);
        return RetryPendingAsync(sequence, row =>
            row.Error != null || row.Timestamp < earliest || row.Timestamp > latest
        );
    }

    private static List<Guid> GetKeys(IEnumerable<NumberingRecord> records) =>
        [.. records.Select(record => record.Key!.Value)];

    private void ReportUpdatesTo(IReadOnlyList<QueuedCommit> commits)
    {
        var commitsByKey = commits
            .SelectMany(commit => commit.Records, (commit, record) => (record.Key, Commit: commit))
            .ToLookup(pair => pair.Key, pair => pair.Commit);
        store.OnUpdated = (key, change) =>
        {
            foreach (var commit in commitsByKey[key])
            {
                commit.Results.Enqueue((key, change));
            }
        };
    }

    /// <summary>
    /// A chronological sequence would move the date of a document that a later date overtakes. Such documents go first,
    /// even if another run is working on them, unless their numbers are known to be issued.
    /// </summary>
    private Task NumberEarlierDatesAsync(string sequence, DateOnly? date) =>
        RetryPendingAsync(sequence, row =>
            row.Date < date && !EF.Functions.Like(row.Error ?? "", StoreFailurePrefix + "%")
        );

    /// <summary>Tries each matching document once, in the order of submission, until the sequence fails.</summary>
    private async Task RetryPendingAsync(string sequence, Expression<Func<NumberingRecord, bool>> filter)
    {
        List<NumberingRecord> newestTried = [];
        while (
            !_blockedSequences.ContainsKey(sequence)
            && await ReadPageAsync(sequence, filter, newestTried).ConfigureAwait(false) is [.., var last] page
        )
        {
            await RetryAsync(page.FindAll(record => FindBlockReason(record) is null)).ConfigureAwait(false);
            newestTried = [.. newestTried.Concat(page).Where(record => record.Timestamp == last.Timestamp)];
        }
    }

    /// <param name="newestTried">The documents of the earlier pages that share the highest timestamp.</param>
    private ValueTask<List<NumberingRecord>> ReadPageAsync(
        string sequence,
        Expression<Func<NumberingRecord, bool>> filter,
        List<NumberingRecord> newestTried
    )
    {
        // Begin with one document, so that a sequence that is still failing costs little.
        var (from, count) = newestTried is [] ? (long.MinValue, 1) : (newestTried[0].Timestamp, BatchSize);
        var triedKeys = GetKeys(newestTried);
        return store
            .Context.QueryRecordsAsync(rows =>
                rows.Where(row => row.State == NumberState.Pending && row.Sequence == sequence)
                    .Where(row => row.Timestamp >= from && !triedKeys.Contains(row.Key!.Value))
                    .Where(filter)
                    .OrderBy(row => row.Timestamp)
                    .Take(count)
            )
            .OrderBy(row => row.Timestamp)
            .Take(count)
            .ToListAsync(cancellationToken);
    }

    private async Task RetryAsync(IReadOnlyList<NumberingRecord> pending)
    {
        List<NumberingRecord> counted = [];
        await UpdateWithIsolationAsync(pending, CountRequestsAsync, LogFailureAsync).ConfigureAwait(false);
        await PrepareSequencesAsync(counted).ConfigureAwait(false);
        await RequestAndStoreAsync(counted).ConfigureAwait(false);

        async Task CountRequestsAsync(IReadOnlyList<NumberingRecord> records)
        {
            var updated = await store
                .UpdateAsync(GetKeys(records), record => record.BeginRequest(), cancellationToken)
                .ConfigureAwait(false);
            counted.AddRange(updated.Where(record => record.State == NumberState.Pending));
        }
    }

    private async Task PrepareSequencesAsync(List<NumberingRecord> records)
    {
        var distinct = records.DistinctBy(record => (record.Sequence, record.Series, record.Date));
        foreach (var record in distinct.Where(record => FindBlockReason(record) is null))
        {
            try
            {
                var reason = await numberer
                    .Sequences.PrepareAsync(store, record, cancellationToken)
                    .ConfigureAwait(false);
                if (reason is not null)
                {
                    _blockedCounters[(record.Sequence, record.Series, record.Date)] = reason;
                }
            }
            catch (OrdoUnavailableException error)
            {
                // Every other sequence would wait for the same timeout.
                records.ForEach(other => _blockedSequences.TryAdd(other.Sequence!, error.Message));
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                _blockedSequences[record.Sequence!] = error.Message;
            }
        }
    }

    private string? FindBlockReason(NumberingRecord record) =>
        _blockedSequences.GetValueOrDefault(record.Sequence!)
        ?? _blockedCounters.GetValueOrDefault((record.Sequence, record.Series, record.Date));

    /// <param name="records">Documents for each of which this run has one counted request.</param>
    private async Task RequestAndStoreAsync(List<NumberingRecord> records)
    {
        var attempts = await Task.WhenAll(records.Select(RequestAsync)).ConfigureAwait(false);
        List<Attempt> issued = [];
        List<Attempt> failed = [];
        foreach (var attempt in attempts)
        {
            if (attempt.Outcome is RequestOutcome.Failed failure)
            {
                ReportFailure(attempt.Request, failure);
                failed.Add(attempt);
            }
            else
            {
                issued.Add(attempt);
            }
        }

        // Storing a number is safe to repeat. Storing a failure is not, because it lowers the count of open requests.
        await UpdateWithIsolationAsync(issued, StoreNumbersAsync, RecordStoreFailureAsync).ConfigureAwait(false);
        await StoreAsync(failed).ConfigureAwait(false);
    }

    private async Task<Attempt> RequestAsync(NumberingRecord record)
    {
        var outcome = FindBlockReason(record) is { } reason
            ? new RequestOutcome.Postponed(reason)
            : await NumberRequest.SendAsync(numberer.Client, record, cancellationToken).ConfigureAwait(false);
        return new Attempt(record, outcome);
    }

    private void ReportFailure(NumberingRecord request, RequestOutcome.Failed failure)
    {
        if (failure is RequestOutcome.Rejected)
        {
            LogRejected(logger, request.Key, request.Sequence, failure.Reason);
            return;
        }

        if (FindBlockReason(request) is null)
        {
            _blockedSequences[request.Sequence!] = failure.Reason;
            numberer.Sequences.Forget(request.Sequence!);
        }

        if (failure.Reason != request.Error)
        {
            LogPostponed(logger, request.Key, request.Sequence, failure.Reason);
        }
    }

    private async Task StoreNumbersAsync(IReadOnlyList<Attempt> issued)
    {
        if (issued.Count > 0)
        {
            await StoreAsync(issued).ConfigureAwait(false);
            numberer.CommitWait.RecordProgress();
        }
    }

    private Task StoreAsync(IReadOnlyList<Attempt> attempts)
    {
        if (attempts.Count == 0)
        {
            return Task.CompletedTask;
        }

        var attemptsByKey = attempts.ToDictionary(attempt => attempt.Request.Key!.Value);
        return store.UpdateAsync(GetKeys(attempts.Select(attempt => attempt.Request)), EndRequest, cancellationToken);

        NumberingRecord EndRequest(NumberingRecord record)
        {
            var (request, outcome) = attemptsByKey[record.Key!.Value];
            return record.EndRequest(request, outcome);
        }
    }

    /// <summary>Updates a batch. If that fails, updates each item alone, so that one cannot block the others.</summary>
    private async Task UpdateWithIsolationAsync<T>(
        IReadOnlyList<T> items,
        Func<IReadOnlyList<T>, Task> update,
        Func<T, Exception, Task> onFailure
    )
    {
        try
        {
            await update(items).ConfigureAwait(false);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            if (!await store.Context.Database.CanConnectAsync(cancellationToken).ConfigureAwait(false))
            {
                throw;
            }

            if (items is [var single])
            {
                await onFailure(single, error).ConfigureAwait(false);
                return;
            }

            foreach (var item in items)
            {
                await UpdateWithIsolationAsync([item], update, onFailure).ConfigureAwait(false);
            }
        }
    }

    private async Task RecordStoreFailureAsync(Attempt attempt, Exception error)
    {
        var number = ((RequestOutcome.Issued)attempt.Outcome).Number;
        var reason = $"{StoreFailurePrefix} {number}: {error.GetBaseException().Message}";
        if (reason != attempt.Request.Error)
        {
            await LogFailureAsync(attempt.Request, error).ConfigureAwait(false);
        }

        try
        {
            await StoreAsync([attempt with { Outcome = new RequestOutcome.Unresolved(reason) }]).ConfigureAwait(false);
        }
        catch (DbUpdateException failure)
        {
            // This row may be locked. The rest of the batch must still be stored.
            await LogFailureAsync(attempt.Request, failure).ConfigureAwait(false);
        }
    }

    private Task LogFailureAsync(NumberingRecord record, Exception error)
    {
        LogUpdateFailed(logger, error, record.Key, record.Sequence);
        return Task.CompletedTask;
    }

    [LoggerMessage(LogLevel.Error, "Ordo rejected the document with the key {Key} in '{Sequence}': {Reason}")]
    private static partial void LogRejected(ILogger logger, Guid? key, string? sequence, string reason);

    [LoggerMessage(LogLevel.Warning, "Postponed the document with the key {Key} in '{Sequence}': {Reason}")]
    private static partial void LogPostponed(ILogger logger, Guid? key, string? sequence, string reason);

    [LoggerMessage(
        LogLevel.Error,
        "Failed to update the document with the key {Key} in '{Sequence}'. It is retried while it is pending."
    )]
    private static partial void LogUpdateFailed(ILogger logger, Exception error, Guid? key, string? sequence);

    [LoggerMessage(
        LogLevel.Warning,
        "Did not find {Count} saved documents through a new {Context}. That is normal after a rollback to a savepoint. "
            + "If each tenant has its own database, schema or row-level security, add UseTenants() in "
            + "AddOrdoNumbering()."
    )]
    private static partial void LogNotFound(ILogger logger, int count, string context);

    private sealed record Attempt(NumberingRecord Request, RequestOutcome Outcome);
}
