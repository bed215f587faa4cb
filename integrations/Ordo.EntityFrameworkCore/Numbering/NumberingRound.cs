using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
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

    /// <summary>These messages would be untrue if another instance turned out to have closed the batch.</summary>
    private readonly List<Action> _logsAfterCommit = [];

    /// <param name="documents">The documents of the open batch, or those of a new one.</param>
    /// <exception cref="DbUpdateConcurrencyException">Another instance was faster, or a row was edited.</exception>
    public async Task RunAsync(List<DocumentEntry> documents)
    {
        store.ThrowIfContextHasOtherTenant();
        foreach (var document in documents)
        {
            await store.LoadAutoIncludesAsync(document, cancellationToken).ConfigureAwait(false);
        }

        var register = await numberer.Sequences.PrepareAsync(store, documents, cancellationToken).ConfigureAwait(false);
        if (batch.Keys is null)
        {
            batch.Keys = string.Join(' ', documents.Select(document => document.Key));
            batch.AdvanceTimestamp(numberer.Timestamps.Now);
            await store.WriteAsync(cancellationToken).ConfigureAwait(false);
        }

        var outcomes = await Task.WhenAll(documents.Select(RequestAsync)).ConfigureAwait(false);
        await StoreAllAsync(documents, outcomes, register).ConfigureAwait(false);
        _logsAfterCommit.ForEach(log => log());
        await RunOnCommittedAsync().ConfigureAwait(false);
    }

    private Task<RequestOutcome> RequestAsync(DocumentEntry document)
    {
        // Without a known tenant, the document belongs to whichever context sees it. That is wrong for shared tables.
        var settings = numberer.Settings;
        var rule = settings.GetRule(document.Entry.Entity);
        if (
            settings.UsesTenants
            && rule.HasCallbacks
            && settings.FindTenant(document) is null
            && QueryFilters.FindTypeFilteredByContext(store.Context.Model) is not null
        )
        {
            return RejectWithoutTenantAsync(document.Original);
        }

        return NumberRequest.SendAsync(numberer.Client, document, rule, cancellationToken);
    }

    /// <remarks>If an earlier request has issued a number, the row records its ID, and so cannot be deleted.</remarks>
    private async Task<RequestOutcome> RejectWithoutTenantAsync(NumberingRecord record)
    {
        var earlier = await numberer
            .Client.GetSequence(batch.Sequence)
            .GetIdempotencyKeyAsync($"{record.Key}", cancellationToken: cancellationToken)
            .ConfigureAwait(false);
        return new RequestOutcome.Rejected(
            "It became final before UseTenants() was configured, so its callbacks could run as another tenant. Call "
                + "RetryNumbering() in a context of its tenant.",
            earlier is { Numbers: [var number, ..] } ? number.Id : null
        );
    }

    /// <summary>Stores all outcomes and closes the batch, in one transaction.</summary>
    private async Task StoreAllAsync(List<DocumentEntry> documents, RequestOutcome[] outcomes, RegisterInfo register)
    {
        var transaction = await store.Context.Database.BeginTransactionAsync(cancellationToken).ConfigureAwait(false);
        await using var disposal = transaction.ConfigureAwait(false);

        // Reserve one timestamp for each document. It must differ from the document's current concurrency token.
        var timestamp = batch.AdvanceTimestamp(
            Math.Max(numberer.Timestamps.Now, documents.Max(document => document.Original.Timestamp))
        );
        batch.Timestamp += documents.Count + 1;
        batch.Keys = null;

        // An instance that loses the compare-and-swap must not run a callback. Without callbacks, the swap shares its
        // round trip with the documents, and a conflict rolls back both. All instances must make the same choice here,
        // because they would deadlock if they locked the rows in different orders.
        if (documents.Exists(document => numberer.Settings.GetRule(document.Entry.Entity).HasCallbacks))
        {
            await store.WriteAsync(cancellationToken).ConfigureAwait(false);
        }

        await CheckReplayedAsync(documents, outcomes, register).ConfigureAwait(false);
        var guard = store.Context.GetService<TransactionGuard>();
        guard.IsActive = true;
        try
        {
            // Retries can reorder the requests of a batch.
            foreach (
                var (document, outcome) in documents.Zip(outcomes).OrderBy(pair => GetOrder(pair.Second, register))
            )
            {
                await StoreAsync(document, outcome, ++timestamp, register).ConfigureAwait(false);
                if (documents.Exists(other => other.Entry.State == EntityState.Detached))
                {
                    throw new InvalidOperationException(
                        "A callback has detached a document. Do not clear its context."
                    );
                }
            }

            await store.WriteAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            guard.IsActive = false;
        }

        await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task RunOnCommittedAsync()
    {
        if (numberer.Settings.OnCommitted is not { } callback)
        {
            return;
        }

        using var timeout = new CancellationTokenSource(CallbackTimeout, numberer.Clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await callback(store.Services, linked.Token).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            LogOnCommittedFailed(logger, error, batch.Sequence);
        }
    }

    private static (DateOnly PeriodStart, long Id) GetOrder(RequestOutcome outcome, RegisterInfo register) =>
        outcome is RequestOutcome.Issued { Number: var number }
            ? (Period.Containing(number.Date, register).First, number.Id)
            : default;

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
        _logsAfterCommit.Add(() => LogOutOfOrder(logger, number.Number, batch.Sequence, last));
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
            _logsAfterCommit.Add(() => LogRejected(logger, document.Key, batch.Sequence, rejected.Reason));
            document.Write(document.Original.Reject(rejected.Reason, timestamp) with { Id = rejected.IssuedId });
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

            await chain(entity, previous?.Entry.Entity, store, linked.Token).ConfigureAwait(false);
            document.Write(record); // The function must not change what the register shows.
        }

        _previousBySeries[record.Series ?? ""] = document;
        if (rule.OnNumbered is { } callback)
        {
            await store
                .RunCallbackAsync(() => callback(entity, store, linked.Token), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    [LoggerMessage(LogLevel.Error, "Rejected the document with the key {Key} in '{Sequence}': {Reason}")]
    private static partial void LogRejected(ILogger logger, Guid key, string sequence, string reason);

    [LoggerMessage(LogLevel.Warning, "The chain of '{Sequence}' skips from {Last} to {Number}. Reconcile the numbers.")]
    private static partial void LogChainSkips(ILogger logger, string sequence, string? last, string? number);

    [LoggerMessage(LogLevel.Warning, "The number {Number} of '{Sequence}' is out of order. {Last} is already stored.")]
    private static partial void LogOutOfOrder(ILogger logger, string number, string sequence, string? last);

    [LoggerMessage(LogLevel.Error, "OnCommitted() has failed for a batch of '{Sequence}'. Its numbers are stored.")]
    private static partial void LogOnCommittedFailed(ILogger logger, Exception error, string sequence);
}
