using Microsoft.EntityFrameworkCore;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Compares the register of one sequence with the rows that name that sequence.</summary>
/// <remarks>
/// The register is read first. A row commits before its number is requested, so the later query finds the row of every
/// entry, at least as a pending one. A row that is newer than the read is looked up in Ordo. Neither direction needs a
/// grace period.
/// </remarks>
internal sealed class SequenceReconciler(DbContext context, ISequence sequence, CancellationToken cancellationToken)
{
    private readonly Dictionary<string, RegisterEntry> _unmatchedEntries = new(StringComparer.Ordinal);
    private readonly HashSet<string?> _waitingKeys = new(StringComparer.Ordinal);
    private readonly List<Discrepancy> _discrepancies = [];

    /// <summary>
    /// The highest ID of each period and series that is known to be archived. All lower IDs are then archived too, so
    /// an old year costs one lookup.
    /// </summary>
    private readonly Dictionary<(Period Period, string? Series), long> _archivedIds = [];

    private RegisterInfo? _register;

    public async Task<List<Discrepancy>> RunAsync()
    {
        await LoadRegisterAsync().ConfigureAwait(false);
        var name = sequence.Name;
        var records = context.QueryRecordsAsync(rows =>
            rows.Where(row => row.Sequence == name).OrderByDescending(row => row.Id)
        );
        await foreach (var row in records.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            if (row.Number is null)
            {
                _waitingKeys.Add($"{row.Key}");
            }
            else if (await CompareAsync(row, row.Number).ConfigureAwait(false) is { } kind)
            {
                Report(row.Number, kind);
            }
        }

        foreach (var entry in _unmatchedEntries.Values)
        {
            if (entry.VoidReason is null && !_waitingKeys.Contains(entry.IdempotencyKey))
            {
                Report(entry.Number, DiscrepancyKind.MissingInDatabase);
            }
        }

        return _discrepancies;
    }

    private static DiscrepancyKind? Compare(NumberingRecord row, RegisterEntry entry)
    {
        // An imported row has no key, and neither has an entry that a resume has passed.
        if (row.Key is not null && entry.IdempotencyKey is not null && entry.IdempotencyKey != $"{row.Key}")
        {
            return DiscrepancyKind.KeyMismatch;
        }

        return entry.VoidReason is null ? null : DiscrepancyKind.SavedButVoid;
    }

    private async Task LoadRegisterAsync()
    {
        _register = (await sequence.GetAsync(cancellationToken: cancellationToken).ConfigureAwait(false))?.Register;
        if (_register is null)
        {
            return;
        }

        await foreach (
            var entry in sequence.ListEntriesAsync(cancellationToken: cancellationToken).ConfigureAwait(false)
        )
        {
            _unmatchedEntries[entry.Number] = entry;
        }
    }

    private async Task<DiscrepancyKind?> CompareAsync(NumberingRecord row, string number)
    {
        if (_unmatchedEntries.Remove(number, out var entry))
        {
            return Compare(row, entry);
        }

        if (row is not { Id: { } id, Date: { } date })
        {
            return null; // An imported number is older than the register.
        }

        var counter = (Period.Containing(date, _register), row.Series);
        if (_archivedIds.TryGetValue(counter, out var archivedId) && id <= archivedId)
        {
            return null;
        }

        try
        {
            // After a restore of Ordo, the entry can show another month or day than the row. A lookup accepts both.
            entry = await sequence
                .ListEntriesAsync(new RegisterFilter { Number = number }, cancellationToken: cancellationToken)
                .SingleAsync(cancellationToken)
                .ConfigureAwait(false);
            _unmatchedEntries.Remove(entry.Number);
            return Compare(row, entry);
        }
        catch (OrdoRejectedException error) when (error.ErrorCode == OrdoErrorCode.NumberArchived)
        {
            _archivedIds[counter] = id;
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
