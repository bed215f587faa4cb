using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Compares the register of one sequence with the rows that name that sequence.</summary>
/// <remarks>
/// Each side is read in batches, which are looked up in the other side. An entry counts as missing if no row has its
/// number. <see cref="Reconciler"/> then looks for a row with its key.
/// </remarks>
internal sealed class SequenceReconciler(
    List<DocumentStore> stores,
    ISequence sequence,
    CancellationToken cancellationToken
)
{
    /// <summary>Each entry becomes a parameter of a query.</summary>
    public const int EntriesPerBatch = 500;
    private const int RowsPerBatch = 10_000;

    private readonly Dictionary<string, RegisterEntry> _entriesWithoutRow = new(StringComparer.Ordinal);

    /// <summary>Several tenants can see the same row, which is reported once.</summary>
    private readonly Dictionary<NumberingRecord, Discrepancy> _discrepancies = [];

    /// <summary>
    /// The highest ID of each period and series that is known to be trimmed. All lower IDs are then trimmed too, so
    /// an old year costs one lookup.
    /// </summary>
    private readonly Dictionary<(Period Period, string? Series), long> _trimmedIds = [];

    private RegisterInfo? _register;

    /// <param name="onlyTenant">The tenant of a lost document, or null if several use the sequence.</param>
    public async Task<List<Discrepancy>> RunAsync(string? onlyTenant)
    {
        _register = (await sequence.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false))?.Register;
        var entryBatches = ListEntriesAsync(filter: null).Chunk(EntriesPerBatch);
        await foreach (var entries in entryBatches.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            await CheckEntriesAsync(entries).ConfigureAwait(false);
        }

        foreach (var store in stores)
        {
            store.RestoreTenant();

            // An imported number has no ID, and is older than the register.
            var name = sequence.Name;
            var rowBatches = store
                .Context.QueryRecordsAsync(rows =>
                    rows.Where(row => row.Sequence == name && row.Number != null && row.Id > NumberingRecord.LegacyId)
                        .OrderByDescending(row => row.Id)
                )
                .Chunk(RowsPerBatch);
            await foreach (var batch in rowBatches.WithCancellation(cancellationToken).ConfigureAwait(false))
            {
                await CheckRowsAsync(store.Tenant, batch).ConfigureAwait(false);
            }
        }

        var missing = _entriesWithoutRow.Values.Select(entry =>
            Describe(onlyTenant, entry.Number, DiscrepancyKind.MissingInDatabase, entry)
        );
        return [.. _discrepancies.Values, .. missing];
    }

    private void Compare(string? tenant, NumberingRecord row, RegisterEntry entry)
    {
        // An imported row has no key, and neither has an entry that was skipped or restored.
        if (row.Key is not null && entry.IdempotencyKey is not null && entry.IdempotencyKey != $"{row.Key}")
        {
            _discrepancies.TryAdd(row, Describe(row.Tenant ?? tenant, row.Number!, DiscrepancyKind.KeyMismatch, entry));
        }
        else if (entry.VoidReason is not null)
        {
            _discrepancies.TryAdd(
                row,
                Describe(row.Tenant ?? tenant, row.Number!, DiscrepancyKind.SavedButVoid, entry)
            );
        }

        _entriesWithoutRow.Remove(entry.Number);
    }

    private IAsyncEnumerable<RegisterEntry> ListEntriesAsync(RegisterFilter? filter) =>
        _register is null
            ? AsyncEnumerable.Empty<RegisterEntry>()
            : sequence.ListEntriesAsync(filter, cancellationToken: cancellationToken);

    /// <summary>Compares entries with the rows that have their numbers.</summary>
    private async Task CheckEntriesAsync(RegisterEntry[] entries)
    {
        foreach (var entry in entries.Where(entry => entry.Kind is not (NumberKind.Void or NumberKind.Skipped)))
        {
            _entriesWithoutRow[entry.Number] = entry;
        }

        var name = sequence.Name;
        var numbers = entries.Select(entry => entry.Number).ToList();
        var entriesByNumber = entries.ToLookup(entry => entry.Number, StringComparer.Ordinal);
        foreach (var store in stores)
        {
            store.RestoreTenant();
            var numbered = store.Context.QueryRecordsAsync(rows =>
                rows.Where(row => row.Sequence == name && numbers.Contains(row.Number!))
            );
            await foreach (var row in numbered.WithCancellation(cancellationToken).ConfigureAwait(false))
            {
                foreach (var entry in entriesByNumber[row.Number!])
                {
                    Compare(store.Tenant, row, entry);
                }
            }
        }
    }

    /// <summary>Looks up the rows whose numbers the register does not list, such as those in a range.</summary>
    private async Task CheckRowsAsync(string? tenant, NumberingRecord[] rows)
    {
        var unlisted = rows.Select(row => row.Number!).ToHashSet(StringComparer.Ordinal);
        var filter = new RegisterFilter { FromId = rows.Min(row => row.Id), ToId = rows.Max(row => row.Id) };
        await foreach (var entry in ListEntriesAsync(filter).WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            unlisted.Remove(entry.Number);
        }

        foreach (var row in rows.Where(row => unlisted.Contains(row.Number!)))
        {
            await LookUpAsync(tenant, row).ConfigureAwait(false);
        }
    }

    private async Task LookUpAsync(string? tenant, NumberingRecord row)
    {
        if (row is not { Id: { } id, Date: { } date, Number: { } number })
        {
            return;
        }

        var counter = (Period.Containing(date, _register), row.Series);
        if (_trimmedIds.TryGetValue(counter, out var trimmedId) && id <= trimmedId)
        {
            return;
        }

        try
        {
            // After a restore of Ordo, the entry can show another month or day than the row. A lookup accepts both.
            var entry = await sequence
                .ListEntriesAsync(new RegisterFilter { Number = number }, cancellationToken: cancellationToken)
                .SingleAsync(cancellationToken)
                .ConfigureAwait(false);
            Compare(tenant, row, entry);
        }
        catch (OrdoRejectedException error) when (error.ErrorCode == OrdoErrorCode.NumberTrimmed)
        {
            _trimmedIds[counter] = id;
        }
        catch (OrdoRejectedException error)
            when (error.ErrorCode
                    is OrdoErrorCode.NotFound
                        or OrdoErrorCode.SequenceNotFound
                        or OrdoErrorCode.SequenceDeleted
                        or OrdoErrorCode.FormatMismatch
            )
        {
            _discrepancies.TryAdd(
                row,
                Describe(row.Tenant ?? tenant, number, DiscrepancyKind.MissingInRegister, entry: null)
            );
        }
    }

    private Discrepancy Describe(string? tenant, string number, DiscrepancyKind kind, RegisterEntry? entry) =>
        new()
        {
            Sequence = sequence.Name,
            Number = number,
            Kind = kind,
            Tenant = tenant,
            Reference = entry?.Reference,
            IdempotencyKey = entry?.IdempotencyKey,
        };
}
