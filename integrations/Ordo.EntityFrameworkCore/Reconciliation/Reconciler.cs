using Microsoft.EntityFrameworkCore;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>Compares the documents of all tenants with the registers.</summary>
/// <remarks>
/// A row commits before its number is requested. The final search by key therefore finds the row of every entry that
/// was issued in the meantime, and no grace period is needed.
/// </remarks>
internal sealed class Reconciler(Numberer numberer, TenantList allTenants, CancellationToken cancellationToken)
{
    /// <summary>How many of the newest entries of a register are searched for a key of this package.</summary>
    private const int SampledEntries = 100;

    private readonly HashSet<Discrepancy> _found = [];
    private readonly HashSet<(string Sequence, string? Tenant)> _owners = [];

    public async Task<List<Discrepancy>> RunAsync(IReadOnlyCollection<string>? sequences)
    {
        // List Ordo's sequences first. In the other order, a new tenant's first document could seem to be lost.
        var candidates = sequences is null ? await ListCandidatesAsync().ConfigureAwait(false) : [];
        var tenants = await FindTenantsBySequenceAsync(sequences).ConfigureAwait(false);
        var fixedNames = numberer.Settings.Rules.Values.Select(rule => rule.FixedSequence).OfType<string>();
        var names = sequences ?? [.. tenants.Select(group => group.Key).Union(fixedNames)];
        foreach (var name in names)
        {
            await CompareAsync(name, tenants[name]).ConfigureAwait(false);
        }

        foreach (var name in candidates.Except(names))
        {
            await ReportIfNumberedByPackageAsync(name).ConfigureAwait(false);
        }

        await allTenants.ForEachAsync(store => FindUnnumberedAsync(store, sequences)).ConfigureAwait(false);
        return
        [
            .. _found
                .OrderBy(found => found.Sequence, StringComparer.Ordinal)
                .ThenBy(found => found.Number, StringComparer.Ordinal),
        ];
    }

    /// <summary>Lists the sequences that a function in <c>UseSequence</c> may have chosen for a lost document.</summary>
    private async Task<List<string>> ListCandidatesAsync()
    {
        if (!numberer.Settings.Rules.Values.Any(rule => rule is { GetSequence: not null, FixedSequence: null }))
        {
            return [];
        }

        return await numberer
            .Client.ListSequencesAsync(cancellationToken: cancellationToken)
            .Where(sequence => sequence.LastNumber is not null)
            .Select(sequence => sequence.Name)
            .ToListAsync(cancellationToken)
            .ConfigureAwait(false);
    }

    /// <remarks>
    /// The sequence may belong to another database. Its numbers are therefore not reported as missing, which would
    /// invite an operator to void them.
    /// </remarks>
    private async Task ReportIfNumberedByPackageAsync(string sequence)
    {
        var filter = new RegisterFilter
        {
            Voided = false,
            Descending = true,
            Limit = SampledEntries,
        };
        var entry = await numberer
            .Client.GetSequence(sequence)
            .ListEntriesAsync(filter, cancellationToken: cancellationToken)
            .Take(SampledEntries)
            .FirstOrDefaultAsync(entry => Guid.TryParseExact(entry.IdempotencyKey, "D", out _), cancellationToken)
            .ConfigureAwait(false);
        if (entry is not null)
        {
            _found.Add(
                new Discrepancy
                {
                    Sequence = sequence,
                    Kind = DiscrepancyKind.SequenceNotInDatabase,
                    Number = entry.Number,
                    Reference = entry.Reference,
                }
            );
        }
    }

    private async Task<ILookup<string, string?>> FindTenantsBySequenceAsync(IReadOnlyCollection<string>? sequences)
    {
        HashSet<(string Sequence, string? Tenant)> pairs = [];
        await allTenants.ForEachAsync(AddPairsAsync).ConfigureAwait(false);
        return pairs.ToLookup(pair => pair.Sequence, pair => pair.Tenant);

        async Task AddPairsAsync(DocumentStore store)
        {
            await store.ThrowIfImportIsUnadoptedAsync(sequences, cancellationToken).ConfigureAwait(false);
            var found = await store
                .Context.QueryRecordsAsync(rows =>
                    rows.Where(row => row.Sequence != null).Select(row => new { row.Sequence, row.Tenant }).Distinct()
                )
                .ToListAsync(cancellationToken)
                .ConfigureAwait(false);
            pairs.UnionWith(found.Select(row => (row.Sequence!, store.Tenant)));
            _owners.UnionWith(found.Select(row => (row.Sequence!, row.Tenant ?? store.Tenant)));
        }
    }

    private async Task FindUnnumberedAsync(DocumentStore store, IReadOnlyCollection<string>? sequences)
    {
        // A draft may have no sequence yet, so any tenant can have the key.
        var missing = _found.Where(found => found.Kind == DiscrepancyKind.MissingInDatabase).ToList();
        foreach (var batch in missing.Chunk(SequenceReconciler.EntriesPerBatch))
        {
            await FindByKeyAsync(store, batch).ConfigureAwait(false);
        }

        // Only the application's rule knows whether a row is final, so every draft must be loaded.
        var drafts = store.QueryAsync(type =>
            type.QueryEntities(store.Context)
                .WhereNumberState(NumberState.Draft)
                .Where(entity => string.IsNullOrEmpty(EF.Property<string?>(entity, type.NumberProperty)))
        );
        await foreach (var draft in drafts.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            var isFinal = numberer.Settings.GetRule(draft.Entry.Entity).IsFinal?.Invoke(draft.Entry.Entity) ?? true;
            var sequence = isFinal ? store.FindSequenceByRule(draft) : null;
            if (isFinal && (sequences is null || sequence is null || sequences.Contains(sequence)))
            {
                _found.Add(
                    new Discrepancy
                    {
                        Sequence = sequence,
                        Kind = DiscrepancyKind.NeverSubmitted,
                        Tenant = numberer.Settings.FindTenant(draft) ?? store.Tenant,
                        Reference = draft.FormatPrimaryKey(),
                    }
                );
            }

            store.Clear();
        }
    }

    private async Task CompareAsync(string sequence, IEnumerable<string?> tenants)
    {
        List<DocumentStore> stores = [];
        try
        {
            stores.AddRange(tenants.Select(numberer.OpenStore));
            var owners = _owners.Where(owner => owner.Sequence == sequence).Select(owner => owner.Tenant).ToList();
            var reconciler = new SequenceReconciler(stores, numberer.Client.GetSequence(sequence), cancellationToken);
            _found.UnionWith(await reconciler.RunAsync(owners is [var only] ? only : null).ConfigureAwait(false));
        }
        finally
        {
            foreach (var store in stores)
            {
                await store.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task FindByKeyAsync(DocumentStore store, Discrepancy[] batch)
    {
        var byKey = batch.ToLookup(found => Guid.TryParse(found.IdempotencyKey, out var key) ? key : (Guid?)null);
        var keys = byKey.Select(group => group.Key).Where(key => key is not null).ToList();
        var holders = store.Context.QueryRecordsAsync(rows => rows.Where(row => keys.Contains(row.Key)));
        await foreach (var row in holders.WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            foreach (var missing in byKey[row.Key].Where(found => row.IsDraft || found.Sequence == row.Sequence))
            {
                if (row.Number is null || row.Number == missing.Number)
                {
                    _found.Remove(missing);
                }

                if (row.IsDraft || row.State == NumberState.Rejected)
                {
                    var kind = row.IsDraft ? DiscrepancyKind.IssuedForDraft : DiscrepancyKind.IssuedForRejected;
                    _found.Add(missing with { Kind = kind, Tenant = row.Tenant ?? store.Tenant });
                }
            }
        }
    }
}
