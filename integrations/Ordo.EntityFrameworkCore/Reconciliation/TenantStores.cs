using System.Runtime.CompilerServices;

namespace Ordo.EntityFrameworkCore;

/// <summary>Visits the tenants for an operation whose result would be wrong if it omitted one.</summary>
internal static class TenantStores
{
    /// <summary>Returns a store for each tenant, which is valid until the next one is requested.</summary>
    public static async IAsyncEnumerable<DocumentStore> OpenEachTenantAsync(
        this Numberer numberer,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var tenants = await numberer.ListTenantsAsync(cancellationToken).ConfigureAwait(false);
        if (tenants.Count == 0)
        {
            throw new InvalidOperationException(
                "UseTenants() lists no tenants. Make it list all of them, even if there is no current tenant."
            );
        }

        foreach (var tenant in tenants.Distinct())
        {
            var store = numberer.OpenStore(tenant);
            await using var disposal = store.ConfigureAwait(false);
            yield return store;
        }
    }
}
