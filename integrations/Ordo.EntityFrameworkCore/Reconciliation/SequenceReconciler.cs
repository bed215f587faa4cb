using Microsoft.EntityFrameworkCore;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Compares the register of one sequence with the rows that name that sequence.</summary>
/// <remarks>
/// Each side is read in batches, which are looked up in the other side. A row commits before its number is requested,
/// so a later query finds the row of every entry, at least as a pending one. Neither direction needs a grace period.
/// </remarks>
internal sealed class SequenceReconciler(DbContext context, ISequence sequence, CancellationToken cancellationToken)
{
    /// <summary>Each entry becomes a parameter of a query.</summary>
    private const int EntriesPerBatch = 500;
    private const int RowsPerBatch = 10_000;

    private readonly HashSet<string> _numbersWithoutRow = new(StringComparer.Ordinal);
    private readonly List<Discrepancy> _discrepancies = [];

    /// <summary>
    /// The highest ID of each period and series that is known to be trimmed. All lower IDs are then trimmed too, so
    /// an old year costs one lookup.
    /// </summary>
    private readonly Dictionary<(Period Period, string? Series), long> _trimmedIds = [];

    private RegisterInfo? _register;

    public async Task<List<Discrepancy>> RunAsync()
    {
        _register = (await sequence.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false))?.Register;
        var entryBatches = ListEntriesAsync(filter: null).Chunk(EntriesPerBatch);
        await foreach (var entries in entryBatches.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            await CheckEntriesAsync(entries).ConfigureAwait(false);
        }

        // An imported number has no ID, and is older than the register.
        var name = sequence.Name;
        var rowBatches = context
            .QueryRecordsAsync(rows =>
                rows.Where(row => row.Sequence == name && row.Number != null && row.Id != null)
                    .OrderByDescending(row => row.Id)
            )
            .Chunk(RowsPerBatch);
        await foreach (var batch in rowBatches.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            await CheckRowsAsync(batch).ConfigureAwait(false);
        }

        foreach (var number in _numbersWithoutRow)
        {
            Report(number, DiscrepancyKind.MissingInDatabase);
        }

        return _discrepancies;
    }

    private static DiscrepancyKind? Compare(NumberingRecord row, RegisterEntry entry)
    {
        // An imported row has no key, and neither has an entry that was skipped or restored.
        if (row.Key is not null && entry.IdempotencyKey is not null && entry.IdempotencyKey != $"{row.Key}")
        {
            return DiscrepancyKind.KeyMismatch;
        }

        return entry.VoidReason is null ? null : DiscrepancyKind.SavedButVoid;
    }

    private IAsyncEnumerable<RegisterEntry> ListEntriesAsync(RegisterFilter? filter) =>
        _register is null
            ? AsyncEnumerable.Empty<RegisterEntry>()
            : sequence.ListEntriesAsync(filter, cancellationToken: cancellationToken);

    /// <summary>Compares entries with the rows that have their numbers.</summary>
    private async Task CheckEntriesAsync(RegisterEntry[] entries)
    {
        // The waiting rows are read first, so that the second query finds a row that gets its number in between.
        var waitingKeys = await FindWaitingKeysAsync(entries).ConfigureAwait(false);
        var name = sequence.Name;
        var numbers = entries.Select(entry => entry.Number).ToList();
        var numbered = await context
            .QueryRecordsAsync(rows => rows.Where(row => row.Sequence == name && numbers.Contains(row.Number!)))
            .ToLookupAsync(row => row.Number!, StringComparer.Ordinal, cancellationToken)
            .ConfigureAwait(false);
        foreach (var entry in entries)
        {
            foreach (var row in numbered[entry.Number])
            {
                if (Compare(row, entry) is { } kind)
                {
                    Report(entry.Number, kind);
                }
            }

            var needsDocument = entry.Kind is not (NumberKind.Void or NumberKind.Skipped);
            var isWaiting = entry.IdempotencyKey is { } key && waitingKeys.Contains(key);
            if (needsDocument && !isWaiting && !numbered.Contains(entry.Number))
            {
                _numbersWithoutRow.Add(entry.Number);
            }
        }
    }

    private ValueTask<HashSet<string>> FindWaitingKeysAsync(RegisterEntry[] entries)
    {
        var name = sequence.Name;
        var keys = entries
            .Select(entry => Guid.TryParse(entry.IdempotencyKey, out var key) ? key : (Guid?)null)
            .Where(key => key is not null)
            .ToList();
        return context
            .QueryRecordsAsync(rows =>
                rows.Where(row => row.Sequence == name && row.Number == null && keys.Contains(row.Key))
            )
            .Select(row => $"{row.Key}")
            .ToHashSetAsync(StringComparer.Ordinal, cancellationToken);
    }

    /// <summary>Looks up the rows whose numbers the register does not list, such as those in a range.</summary>
    private async Task CheckRowsAsync(NumberingRecord[] rows)
    {
        var unlisted = rows.Select(row => row.Number!).ToHashSet(StringComparer.Ordinal);
        var filter = new RegisterFilter { FromId = rows.Min(row => row.Id), ToId = rows.Max(row => row.Id) };
        await foreach (var entry in ListEntriesAsync(filter).WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            unlisted.Remove(entry.Number);
        }

        foreach (var row in rows)
        {
            var number = row.Number!;
            if (unlisted.Contains(number) && await LookUpAsync(row, number).ConfigureAwait(false) is { } kind)
            {
                Report(number, kind);
            }
        }
    }

    private async Task<DiscrepancyKind?> LookUpAsync(NumberingRecord row, string number)
    {
        if (row is not { Id: { } id, Date: { } date })
        {
            return null;
        }

        var counter = (Period.Containing(date, _register), row.Series);
        if (_trimmedIds.TryGetValue(counter, out var trimmedId) && id <= trimmedId)
        {
            return null;
        }

        try
        {
            // After a restore of Ordo, the entry can show another month or day than the row. A lookup accepts both.
            var entry = await sequence
                .ListEntriesAsync(new RegisterFilter { Number = number }, cancellationToken: cancellationToken)
                .SingleAsync(cancellationToken)
                .ConfigureAwait(false);
            _numbersWithoutRow.Remove(entry.Number);
            return Compare(row, entry);
        }
        catch (OrdoRejectedException error) when (error.ErrorCode == OrdoErrorCode.NumberTrimmed)
        {
            _trimmedIds[counter] = id;
            return null;
        }
        catch (OrdoRejectedException error)
            when (error.ErrorCode
                    is OrdoErrorCode.NotFound
                        or OrdoErrorCode.SequenceNotFound
                        or OrdoErrorCode.SequenceDeleted
                        or OrdoErrorCode.FormatMismatch
            )
        {
            return DiscrepancyKind.MissingInRegister;
        }
    }

    private void Report(string number, DiscrepancyKind kind) =>
        _discrepancies.Add(
            new Discrepancy
            {
                Sequence = sequence.Name,
                Number = number,
                Kind = kind,
            }
        );
}
