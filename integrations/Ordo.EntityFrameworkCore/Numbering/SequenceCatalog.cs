using System.Collections.Concurrent;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Creates missing sequences, and checks each counter against the database before its first use.</summary>
/// <remarks>
/// Every check reads the database first. In the opposite order, another process could store a number in between, and
/// the cluster would seem to have lost it. The results can be cached, because a client stays with one cluster. A
/// cluster that was emptied or restored is thus used only by a new process.
/// </remarks>
internal sealed class SequenceCatalog(IOrdoClient client, NumberingSettings settings)
{
    /// <summary>The cache starts over at this size, because daily periods add counters forever.</summary>
    private const int MaxCachedCounters = 100_000;

    private readonly ConcurrentDictionary<string, RegisterInfo> _registers = new(StringComparer.Ordinal);

    /// <summary>A check counts only while its register is still the cached one.</summary>
    private readonly ConcurrentDictionary<Counter, RegisterInfo> _checkedCounters = new();

    /// <summary>Makes the next use check a sequence again, because an admin may delete and recreate it.</summary>
    public void Forget(string sequence) => _registers.TryRemove(sequence, out _);

    /// <summary>Prepares the sequence of a batch, and returns its register.</summary>
    /// <exception cref="InvalidOperationException">The sequence is missing, or would repeat a number.</exception>
    /// <exception cref="OrdoException">Ordo could not read or create the sequence.</exception>
    public async Task<RegisterInfo> PrepareAsync(
        DocumentStore store,
        List<DocumentEntry> documents,
        CancellationToken cancellationToken
    )
    {
        var records = documents.ConvertAll(document => document.Original);
        var name = records[0].Sequence!;
        if (!_registers.TryGetValue(name, out var register))
        {
            register = await GetRegisterAsync(store, records[0], cancellationToken).ConfigureAwait(false);
            register = _registers.GetOrAdd(name, register);
        }

        foreach (var record in records.DistinctBy(record => (record.Series, record.Date)))
        {
            await CheckCounterAsync(store, record, register, cancellationToken).ConfigureAwait(false);
        }

        return register;
    }

    private async Task CheckCounterAsync(
        DocumentStore store,
        NumberingRecord record,
        RegisterInfo register,
        CancellationToken cancellationToken
    )
    {
        var name = record.Sequence!;
        var period = Period.Containing(record.Date!.Value, register);
        var counter = new Counter(store.Tenant, name, record.Series, period);
        if (ReferenceEquals(_checkedCounters.GetValueOrDefault(counter), register))
        {
            return;
        }

        await store.ThrowIfImportIsUnadoptedAsync([record.Sequence!], cancellationToken).ConfigureAwait(false);
        var highest = await store
            .FindHighestAsync(name, record.Series, period, cancellationToken)
            .ConfigureAwait(false);
        if (await PreviewNumberAsync(record, cancellationToken).ConfigureAwait(false) is not { } next)
        {
            return;
        }

        if (next.Date > period.Last)
        {
            // A chronological sequence will move the document to another counter.
            await CheckCounterAsync(store, record with { Date = next.Date }, register, cancellationToken)
                .ConfigureAwait(false);
            return;
        }

        // The unique index cannot replace this check. Ordo would already have bound the key to the repeated number.
        if (
            highest?.Id >= next.Id
            || await IsBehindImportAsync(store, name, highest, next, cancellationToken).ConfigureAwait(false)
        )
        {
            throw new InvalidOperationException(
                $"The sequence '{name}' would issue {next.Number}, but the database already has that number or a later "
                    + "one. Connect to the original cluster, or raise the counters with PlanResumeAsync()."
            );
        }

        if (_checkedCounters.Count >= MaxCachedCounters)
        {
            _checkedCounters.Clear();
        }

        _checkedCounters[counter] = register;
    }

    /// <summary>Imported rows have no ID. They reveal only an unused counter, or the very same number.</summary>
    private async Task<bool> IsBehindImportAsync(
        DocumentStore store,
        string sequence,
        NumberingRecord? highest,
        DocumentNumber next,
        CancellationToken cancellationToken
    )
    {
        var number = next.Number;
        if (next.Id == 1 && highest is { Id: null, Number: { } imported })
        {
            // Ordo knows the number if it belongs to another counter than its date suggests.
            try
            {
                await client
                    .GetSequence(sequence)
                    .ListEntriesAsync(new RegisterFilter { Number = imported }, cancellationToken: cancellationToken)
                    .SingleAsync(cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (OrdoRejectedException error) when (error.ErrorCode == OrdoErrorCode.NotFound)
            {
                return true;
            }
            catch (OrdoRejectedException error) when (error.ErrorCode == OrdoErrorCode.NumberTrimmed)
            {
                // Ordo has known that number too.
            }
        }

        return await store
            .Context.AnyRecordAsync(
                row => row.Sequence == sequence && row.Number == number && !(row.Id > NumberingRecord.LegacyId),
                cancellationToken
            )
            .ConfigureAwait(false);
    }

    private async Task<RegisterInfo> GetRegisterAsync(
        DocumentStore store,
        NumberingRecord record,
        CancellationToken cancellationToken
    )
    {
        var hasNumbers = await store
            .Context.AnyRecordAsync(row => row.Sequence == record.Sequence && row.Number != null, cancellationToken)
            .ConfigureAwait(false);
        var sequence = client.GetSequence(record.Sequence!);
        var info = await sequence.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        if (info is null && hasNumbers)
        {
            throw new InvalidOperationException(
                $"The database has numbers of the sequence '{sequence.Name}', but Ordo does not have that sequence. "
                    + "Connect to the original cluster, or restore it. To continue imported numbers, use "
                    + "PlanImportAsync()."
            );
        }

        info ??= await CreateAsync(sequence, store, record, cancellationToken).ConfigureAwait(false);
        return info.Register
            ?? throw new InvalidOperationException(
                $"The sequence '{sequence.Name}' has no number format. Choose another name in UseSequence()."
            );
    }

    private async Task<SequenceInfo> CreateAsync(
        ISequence sequence,
        DocumentStore store,
        NumberingRecord record,
        CancellationToken cancellationToken
    )
    {
        await store.ThrowIfImportIsUnadoptedAsync([record.Sequence!], cancellationToken).ConfigureAwait(false);
        var documents = await store.LoadAsync([record.Key!.Value], cancellationToken).ConfigureAwait(false);
        var entity = documents.Single().Entry.Entity;
        var options = settings.GetRule(entity).GetOptions?.Invoke(entity, store.Context)
            ?? throw new InvalidOperationException(
                $"The sequence '{sequence.Name}' does not exist. Create it with 'ordo seq create', or add "
                    + "CreateWith() in AddOrdoNumbering()."
            );
        if (options.Format is null)
        {
            throw new InvalidOperationException(
                $"The options for the sequence '{sequence.Name}' have no format. Set Format in CreateWith()."
            );
        }

        return await sequence.CreateAsync(options, cancellationToken).ConfigureAwait(false);
    }

    /// <returns>The next number, or null if Ordo would reject this document.</returns>
    private async Task<DocumentNumber?> PreviewNumberAsync(NumberingRecord record, CancellationToken cancellationToken)
    {
        try
        {
            return await NumberRequest
                .GetSequence(client, record)
                .PreviewNumberAsync(record.Date.GetValueOrDefault(), cancellationToken: cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception error) when (NumberRequest.IsCausedByDocument(error))
        {
            return null;
        }
    }

    private sealed record Counter(string? Tenant, string Sequence, string? Series, Period Period);
}
