using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Logging;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Numbers one batch of the pending documents of a sequence.</summary>
/// <remarks>
/// <para>
/// A round commits its documents' keys to the sequence's <see cref="NumberingBatch"/>, and requests their numbers.
/// Once every request has a definite outcome, one transaction stores all outcomes and closes the batch. No other
/// document is requested until then, so the numbers of the next batch are higher.
/// </para>
/// <para>
/// Both writes are a compare-and-swap on the batch's row. An instance that finds an open batch repeats its keys, which
/// returns the same numbers. Only one instance can close the batch, and the others conflict before they run a callback.
/// No lease or clock is involved, so a paused instance cannot break the order.
/// </para>
/// </remarks>
internal sealed partial class NumberingRound(
    Numberer numberer,
    DocumentStore store,
    NumberingBatch batch,
    ILogger logger,
    CancellationToken cancellationToken
)
{
    private static readonly TimeSpan CallbackTimeout = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, DocumentEntry> _previousBySeries = new(StringComparer.Ordinal);

    /// <param name="documents">The documents of the open batch, or those of a new one.</param>
    /// <exception cref="DbUpdateConcurrencyException">Another instance was faster, or a row was edited.</exception>
    public async Task RunAsync(List<DocumentEntry> documents)
    {
        var register = await numberer.Sequences.PrepareAsync(store, documents, cancellationToken).ConfigureAwait(false);
        if (batch.Keys is null)
        {
            await WriteBatchAsync(string.Join(' ', documents.Select(document => document.Key))).ConfigureAwait(false);
        }

        var requests = documents.Select(document =>
            NumberRequest.SendAsync(numberer.Client, document, cancellationToken)
        );
        var outcomes = await Task.WhenAll(requests).ConfigureAwait(false);

        var transaction = await store.Context.Database.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
        await using var disposal = transaction.ConfigureAwait(false);

        // Reserve one timestamp for each document. It must differ from the document's current concurrency token.
        var timestamp = batch.AdvanceTimestamp(
            Math.Max(numberer.Timestamps.Now, documents.Max(document => document.Original.Timestamp))
        );
        batch.Timestamp += documents.Count;
        await WriteBatchAsync(keys: null).ConfigureAwait(false);
        await CheckReplayedAsync(documents, outcomes, register).ConfigureAwait(false);

        // Retries can reorder the requests of a batch.
        foreach (var (document, outcome) in documents.Zip(outcomes).OrderBy(pair => GetOrder(pair.Second, register)))
        {
            await StoreAsync(document, outcome, ++timestamp, register).ConfigureAwait(false);
            if (documents.Exists(other => other.Entry.State == EntityState.Detached))
            {
                throw new InvalidOperationException("A callback has detached a document. Do not clear its context.");
            }
        }

        await store.CommitAsync(transaction, cancellationToken).ConfigureAwait(false);
    }

    private static (DateOnly PeriodStart, long Id) GetOrder(RequestOutcome outcome, RegisterInfo register) =>
        outcome is RequestOutcome.Issued { Number: var number }
            ? (Period.Containing(number.Date, register).First, number.Id)
            : default;

    private Task WriteBatchAsync(string? keys)
    {
        batch.Keys = keys;
        batch.AdvanceTimestamp(numberer.Timestamps.Now);
        return store.WriteAsync(cancellationToken);
    }

    /// <summary>Rejects replayed numbers that no longer fit, because they predate a restore or a rejection.</summary>
    private async Task CheckReplayedAsync(
        List<DocumentEntry> documents,
        RequestOutcome[] outcomes,
        RegisterInfo register
    )
    {
        var sequence = batch.Sequence;
        var texts = outcomes
            .OfType<RequestOutcome.Issued>()
            .Where(issued => issued.IsReplayed)
            .Select(issued => issued.Number.Number)
            .ToList();
        if (texts.Count == 0)
        {
            return;
        }

        var duplicates = await store
            .Context.QueryRecordsAsync(rows =>
                rows.Where(row => row.Sequence == sequence && texts.Contains(row.Number!)).Select(row => row.Number)
            )
            .ToListAsync(cancellationToken)
            .ConfigureAwait(false);
        Dictionary<(string? Series, Period Period), NumberingRecord?> highestByCounter = [];
        foreach (var (index, document) in documents.Index())
        {
            if (outcomes[index] is not RequestOutcome.Issued { IsReplayed: true, Number: var number })
            {
                continue;
            }

            var period = Period.Containing(number.Date, register);
            if (!highestByCounter.TryGetValue((number.Series, period), out var highest))
            {
                highest = await store
                    .FindHighestAsync(sequence, number.Series, period, cancellationToken)
                    .ConfigureAwait(false);
                highestByCounter[(number.Series, period)] = highest;
            }

            if (duplicates.Contains(number.Number))
            {
                outcomes[index] = new RequestOutcome.Rejected(
                    $"Another document already has the number {number}. Call RequestNewNumber()."
                );
            }
            else if (number.Id < highest?.Id)
            {
                outcomes[index] = ReportOutOfOrder(document, number, highest.Number) ?? outcomes[index];
            }
        }
    }

    /// <returns>A rejection if the document belongs to a chain, unless it was retried after that rejection.</returns>
    private RequestOutcome.Rejected? ReportOutOfOrder(DocumentEntry document, DocumentNumber number, string? last)
    {
        LogOutOfOrder(logger, number.Number, batch.Sequence, last);
        var isAccepted = document.Original.Id == number.Id;
        return isAccepted || numberer.Settings.GetRule(document.Entry.Entity).Chain is null
            ? null
            : new RequestOutcome.Rejected(
                $"The number {number} is out of order, because {last} is already stored. To chain it nevertheless, "
                    + "call RetryNumbering(). Otherwise, void it and call RequestNewNumber().",
                number.Id
            );
    }

    private async Task StoreAsync(DocumentEntry document, RequestOutcome outcome, long timestamp, RegisterInfo register)
    {
        if (outcome is RequestOutcome.Rejected rejected)
        {
            LogRejected(logger, document.Key, batch.Sequence, rejected.Reason);
            document.Write(document.Original.Reject(rejected.Reason, timestamp) with { Id = rejected.OutOfOrderId });
            return;
        }

        var record = document.Original.WithNumber(((RequestOutcome.Issued)outcome).Number, timestamp);
        var entity = document.Entry.Entity;
        var rule = numberer.Settings.GetRule(entity);
        using var timeout = new CancellationTokenSource(CallbackTimeout, numberer.Clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        document.Write(record);
        if (rule.Chain is { } chain)
        {
            var previous = _previousBySeries.GetValueOrDefault(record.Series ?? "")
                ?? await store.FindLastAsync(batch.Sequence, record.Series, cancellationToken).ConfigureAwait(false);

            // The IDs of different periods cannot be compared. Only a reconciliation finds every gap.
            var period = Period.Containing(record.Date!.Value, register);
            if (
                previous?.Current is { Date: { } lastDate } last
                && Period.Containing(lastDate, register) == period
                && record.Id > last.Id + 1
            )
            {
                LogChainSkips(logger, batch.Sequence, last.Number, record.Number);
            }

            await chain(entity, previous?.Entry.Entity, store.Context, linked.Token).ConfigureAwait(false);
            document.Write(record); // The function must not change what the register shows.
        }

        _previousBySeries[record.Series ?? ""] = document;
        if (rule.OnNumbered is { } callback)
        {
            await store
                .RunCallbackAsync(() => callback(entity, store.Context, linked.Token), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    [LoggerMessage(LogLevel.Error, "Rejected the document with the key {Key} in '{Sequence}': {Reason}")]
    private static partial void LogRejected(ILogger logger, Guid key, string sequence, string reason);

    [LoggerMessage(LogLevel.Warning, "The chain of '{Sequence}' skips from {Last} to {Number}. Reconcile the numbers.")]
    private static partial void LogChainSkips(ILogger logger, string sequence, string? last, string? number);

    [LoggerMessage(LogLevel.Warning, "The number {Number} of '{Sequence}' is out of order. {Last} is already stored.")]
    private static partial void LogOutOfOrder(ILogger logger, string number, string sequence, string? last);
}
