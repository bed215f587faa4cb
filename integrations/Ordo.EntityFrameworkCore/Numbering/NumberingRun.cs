using Microsoft.Extensions.Logging;

namespace Ordo.EntityFrameworkCore;

/// <summary>Requests and stores numbers in batches, for one commit or for the overdue documents of a sequence.</summary>
internal sealed partial class NumberingRun(
    Numberer numberer,
    DocumentStore store,
    ILogger logger,
    CancellationToken cancellationToken
)
{
    private const int BatchSize = 200;

    /// <summary>
    /// How long a document is left to the process that committed it. This only avoids duplicate work, so safety does
    /// not depend on clocks.
    /// </summary>
    private const long TakeoverDelay = 5 * TimeSpan.MicrosecondsPerSecond;

    /// <summary>Why each of these sequences has failed. Its later documents must not overtake the earlier ones.</summary>
    private readonly Dictionary<string, string> _blockedSequences = new(StringComparer.Ordinal);

    /// <summary>Sends the requests that a commit has counted. It must be called at most once for each commit.</summary>
    public async Task NumberCommittedAsync(IReadOnlyList<NumberingRecord> submitted)
    {
        foreach (var batch in submitted.Chunk(BatchSize))
        {
            // Only the database knows what was committed, because a rollback to a savepoint undoes single saves.
            var timestamps = batch.ToDictionary(record => record.Key!.Value, record => record.Timestamp);
            var documents = await store.LoadAsync(GetKeys(batch), cancellationToken).ConfigureAwait(false);
            if (documents.Count < batch.Length)
            {
                LogNotFound(logger, batch.Length - documents.Count, store.Context.GetType().Name);
            }

            documents.RemoveAll(document => document.Current.Timestamp != timestamps[document.Key]);
            foreach (var document in documents.DistinctBy(document => document.Current.Sequence))
            {
                // A chronological sequence would move the dates of any older documents that these overtake.
                var sequence = document.Current.Sequence!;
                if (
                    await PrepareSequenceAsync(document).ConfigureAwait(false) is { IsChronological: true }
                    && await numberer.NumberOverdueAsync(store.Tenant, sequence).ConfigureAwait(false) is { } reason
                )
                {
                    _blockedSequences[sequence] = reason;
                }
            }

            await RequestAndStoreAsync(documents).ConfigureAwait(false);
        }
    }

    /// <summary>Tries each overdue document of a sequence once, oldest first.</summary>
    /// <returns>Null, or the reason why the sequence issues no numbers.</returns>
    public async Task<string?> NumberOverdueAsync(string sequence)
    {
        // Begin with one document, so that a sequence that is still failing costs little.
        var count = 1;
        var after = long.MinValue;
        while (
            !_blockedSequences.ContainsKey(sequence)
            && await FindOverdueAsync(sequence, after, count).ConfigureAwait(false) is [.., var last] overdue
        )
        {
            await UpdateWithIsolationAsync(overdue, RetryAsync, LogFailureAsync).ConfigureAwait(false);
            count = BatchSize;
            after = last.Timestamp;
        }

        return _blockedSequences.GetValueOrDefault(sequence);
    }

    private static List<Guid> GetKeys(IEnumerable<NumberingRecord> records) =>
        [.. records.Select(record => record.Key!.Value)];

    private ValueTask<List<NumberingRecord>> FindOverdueAsync(string sequence, long after, int count)
    {
        // A timestamp far in the future comes from a wrong clock, and must not hide its document.
        var now = numberer.Timestamps.Now;
        var (earliest, latest) = (now - TakeoverDelay, now + TakeoverDelay);
        return store
            .Context.QueryRecordsAsync(rows =>
                rows.Where(row => row.State == NumberState.Pending && row.Sequence == sequence && row.Timestamp > after)
                    .Where(row => row.Error != null || row.Timestamp < earliest || row.Timestamp > latest)
                    .OrderBy(row => row.Timestamp)
                    .Take(count)
            )
            .OrderBy(row => row.Timestamp)
            .Take(count)
            .ToListAsync(cancellationToken);
    }

    private async Task RetryAsync(IReadOnlyList<NumberingRecord> overdue)
    {
        var documents = await store
            .UpdateAsync(GetKeys(overdue), record => record.BeginRequest(), cancellationToken)
            .ConfigureAwait(false);
        documents.RemoveAll(document => document.Current.State != NumberState.Pending);
        foreach (var document in documents.DistinctBy(document => document.Current.Sequence))
        {
            await PrepareSequenceAsync(document).ConfigureAwait(false);
        }

        await RequestAndStoreAsync(documents).ConfigureAwait(false);
    }

    /// <returns>The document's sequence, or null if it is blocked.</returns>
    private async Task<SequenceCatalog.CheckedSequence?> PrepareSequenceAsync(DocumentEntry document)
    {
        var sequence = document.Current.Sequence!;
        if (_blockedSequences.ContainsKey(sequence))
        {
            return null;
        }

        try
        {
            return await numberer.Sequences.PrepareAsync(store, document, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            _blockedSequences[sequence] = error.Message;
            return null;
        }
    }

    /// <param name="documents">Documents for each of which this run has one counted request.</param>
    private async Task RequestAndStoreAsync(List<DocumentEntry> documents)
    {
        var attempts = await Task.WhenAll(documents.Select(document => RequestAsync(document.Current)))
            .ConfigureAwait(false);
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
        var outcome = _blockedSequences.TryGetValue(record.Sequence!, out var reason)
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

        _blockedSequences.TryAdd(request.Sequence!, failure.Reason);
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
        var number = ((RequestOutcome.Issued)attempt.Outcome).Range.FormattedNumbers[0];
        var reason = $"Failed to store the number {number}: {error.GetBaseException().Message}";
        if (reason != attempt.Request.Error)
        {
            await LogFailureAsync(attempt.Request, error).ConfigureAwait(false);
        }

        await StoreAsync([attempt with { Outcome = new RequestOutcome.Unresolved(reason) }]).ConfigureAwait(false);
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
