using System.Collections.Concurrent;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Checks each sequence against the database before its first use, and creates it if that is safe.</summary>
/// <remarks>
/// A client stays with one cluster. A cluster that was emptied or restored therefore meets a new process, which has not
/// checked any sequence yet.
/// </remarks>
internal sealed class SequenceCatalog(IOrdoClient client, NumberingSettings settings)
{
    private readonly ConcurrentDictionary<(string? Tenant, string Name), CheckedSequence> _checked = new();

    /// <summary>Prepares the sequence of a pending document.</summary>
    /// <exception cref="InvalidOperationException">The sequence is missing, or would repeat numbers.</exception>
    /// <exception cref="OrdoException">Ordo could not describe or create the sequence.</exception>
    public async Task<CheckedSequence> PrepareAsync(
        DocumentStore store,
        DocumentEntry document,
        CancellationToken cancellationToken
    )
    {
        var record = document.Current;
        var name = record.Sequence!;
        if (_checked.TryGetValue((store.Tenant, name), out var known))
        {
            return known;
        }

        // Read the database first. In the opposite order, another process could create the sequence and store a number
        // in between, and the cluster would seem to have lost it.
        await store.Context.ThrowIfNumbersLackSequenceAsync(cancellationToken).ConfigureAwait(false);
        var hasNumbers = await store
            .Context.AnyRecordAsync(row => row.Sequence == name && row.Number != null, cancellationToken)
            .ConfigureAwait(false);
        var sequence = client.GetSequence(name);
        var info =
            await sequence.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false)
            ?? await CreateAsync(sequence, document, hasNumbers, cancellationToken).ConfigureAwait(false);
        if (hasNumbers)
        {
            await ThrowIfNextNumberIsUsedAsync(store, record, cancellationToken).ConfigureAwait(false);
        }

        return _checked[(store.Tenant, name)] = new CheckedSequence(info.Register?.IsChronological == true);
    }

    private async Task<SequenceInfo> CreateAsync(
        ISequence sequence,
        DocumentEntry document,
        bool hasNumbers,
        CancellationToken cancellationToken
    )
    {
        if (hasNumbers)
        {
            throw new InvalidOperationException(
                $"The database has numbers of the sequence '{sequence.Name}', but Ordo does not have that sequence. "
                    + "Connect to the original cluster, or restore it. To continue imported numbers, create the "
                    + "sequence and run 'ordo seq advance'."
            );
        }

        var entity = document.Entry.Entity;
        var format =
            settings.GetRule(entity).GetFormat?.Invoke(entity, document.Entry.Context)
            ?? throw new InvalidOperationException(
                $"The sequence '{sequence.Name}' does not exist. Create it with 'ordo seq create', or add "
                    + "CreateWith() in AddOrdoNumbering()."
            );
        try
        {
            // This throws for a sequence that an admin has removed, which must not start over.
            await sequence
                .PreviewAsync(document.Current.Date.GetValueOrDefault(), cancellationToken: cancellationToken)
                .ConfigureAwait(false);
        }
        catch (OrdoRejectedException error) when (error.ErrorCode != OrdoErrorCode.SequenceRemoved)
        {
            // The creation itself reports any other problem.
        }

        return await sequence.CreateAsync(format, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Detects a sequence that was created again, or not advanced past imported numbers. The unique index would detect
    /// that too, but only after Ordo has bound the document's key to the repeated number.
    /// </summary>
    private async Task ThrowIfNextNumberIsUsedAsync(
        DocumentStore store,
        NumberingRecord record,
        CancellationToken cancellationToken
    )
    {
        if (await PreviewAsync(record, cancellationToken).ConfigureAwait(false) is not { } next)
        {
            return;
        }

        var isUsed = await store
            .Context.AnyRecordAsync(row => row.Sequence == record.Sequence && row.Number == next, cancellationToken)
            .ConfigureAwait(false);

        // If the preview has changed, the number was issued and stored just now.
        if (isUsed && await PreviewAsync(record, cancellationToken).ConfigureAwait(false) == next)
        {
            throw new InvalidOperationException(
                $"The sequence '{record.Sequence}' would issue {next}, which the database already has. Connect to the "
                    + "original cluster, or run 'ordo seq advance' with the highest number of each period and series."
            );
        }
    }

    /// <returns>The next number, or null if Ordo would reject this document.</returns>
    private async Task<string?> PreviewAsync(NumberingRecord record, CancellationToken cancellationToken)
    {
        try
        {
            var next = await NumberRequest
                .GetSequence(client, record)
                .PreviewAsync(record.Date.GetValueOrDefault(), cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            return next.FormattedNumbers[0];
        }
        catch (Exception error) when (NumberRequest.IsCausedByDocument(error))
        {
            return null;
        }
    }

    internal sealed record CheckedSequence(bool IsChronological);
}
