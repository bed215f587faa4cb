namespace Ordo.EntityFrameworkCore;

/// <summary>Compares the documents of all tenants with the registers.</summary>
/// <remarks>
/// A row commits before its number is requested. The final search by key therefore finds the row of every entry that
/// was issued in the meantime, and no grace period is needed.
/// </remarks>
internal sealed class Reconciler(Numberer numberer, CancellationToken cancellationToken)
{
    private readonly HashSet<Discrepancy> _found = [];

    public async Task<List<Discrepancy>> RunAsync(IEnumerable<string>? sequences)
    {
        var tenants = await FindTenantsBySequenceAsync().ConfigureAwait(false);
        foreach (var name in sequences?.Distinct() ?? tenants.Select(group => group.Key))
        {
            await CompareAsync(name, tenants[name]).ConfigureAwait(false);
        }

        // A draft has no sequence yet, so any tenant can have the key.
        await foreach (var store in numberer.OpenEachTenantAsync(cancellationToken).ConfigureAwait(false))
        {
            var missing = _found.Where(found => found.Kind == DiscrepancyKind.MissingInDatabase).ToList();
            foreach (var batch in missing.Chunk(SequenceReconciler.EntriesPerBatch))
            {
                await FindByKeyAsync(store, batch).ConfigureAwait(false);
            }
        }

        return
        [
            .. _found
                .Select(found => found.Tenant is "" ? found with { Tenant = null } : found)
                .OrderBy(found => found.Sequence, StringComparer.Ordinal)
                .ThenBy(found => found.Number, StringComparer.Ordinal),
        ];
    }

    private async Task<ILookup<string, string>> FindTenantsBySequenceAsync()
    {
        HashSet<(string Sequence, string Tenant)> pairs = [];
        await foreach (var store in numberer.OpenEachTenantAsync(cancellationToken).ConfigureAwait(false))
        {
            await store.Context.ThrowIfNumbersLackSequenceAsync(cancellationToken).ConfigureAwait(false);
            var names = await store
                .Context.QueryRecordsAsync(rows => rows.Select(row => row.Sequence).Distinct())
                .ToListAsync(cancellationToken)
                .ConfigureAwait(false);
            pairs.UnionWith(names.OfType<string>().Select(name => (name, store.Tenant)));
        }

        return pairs.ToLookup(pair => pair.Sequence, pair => pair.Tenant);
    }

    private async Task CompareAsync(string sequence, IEnumerable<string> tenants)
    {
        var stores = tenants.Select(numberer.OpenStore).ToList();
        try
        {
            var reconciler = new SequenceReconciler(stores, numberer.Client.GetSequence(sequence), cancellationToken);
            _found.UnionWith(await reconciler.RunAsync().ConfigureAwait(false));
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
                    _found.Add(missing with { Kind = kind, Tenant = store.Tenant });
                }
            }
        }
    }
}
