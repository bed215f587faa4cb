using Microsoft.EntityFrameworkCore;

namespace Ordo.EntityFrameworkCore;

/// <summary>Compares the documents of all tenants with the registers.</summary>
/// <remarks>
/// A row commits before its number is requested. The final search by key therefore finds the row of every entry that
/// was issued in the meantime, and no grace period is needed.
/// </remarks>
internal sealed class Reconciler(Numberer numberer, TenantList allTenants, CancellationToken cancellationToken)
{
    private readonly HashSet<Discrepancy> _found = [];
    private readonly HashSet<(string Sequence, string? Tenant)> _owners = [];

    public async Task<List<Discrepancy>> RunAsync(IReadOnlyCollection<string>? sequences)
    {
        var tenants = await FindTenantsBySequenceAsync(sequences).ConfigureAwait(false);
        foreach (var name in sequences ?? tenants.Select(group => group.Key))
        {
            await CompareAsync(name, tenants[name]).ConfigureAwait(false);
        }

        await allTenants.ForEachAsync(store => FindUnnumberedAsync(store, sequences)).ConfigureAwait(false);
        return
        [
            .. _found
                .OrderBy(found => found.Sequence, StringComparer.Ordinal)
                .ThenBy(found => found.Number, StringComparer.Ordinal),
        ];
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
