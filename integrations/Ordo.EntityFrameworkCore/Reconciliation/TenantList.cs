using Microsoft.EntityFrameworkCore;

namespace Ordo.EntityFrameworkCore;

/// <summary>The tenants that an operation visits, if its result would be wrong without one of them.</summary>
internal sealed class TenantList(Numberer numberer, List<string?> names)
{
    /// <inheritdoc cref="Numberer.ListTenantsAsync"/>
    public IReadOnlyList<string?> Names => names;

    /// <summary>Lists the tenants, and checks that they see at least what the caller's own context sees.</summary>
    /// <exception cref="InvalidOperationException">The list is certainly incomplete.</exception>
    public static async Task<TenantList> ReadAsync(DbContext caller, CancellationToken cancellationToken)
    {
        var numberer = OrdoOptionsExtension.GetNumberer(caller);
        var list = new TenantList(numberer, await numberer.ListTenantsAsync(cancellationToken).ConfigureAwait(false));
        if (list.Names.Count == 0)
        {
            throw new InvalidOperationException(
                "UseTenants() lists no tenants. Make it list all of them, even if there is no current tenant."
            );
        }

        var sample = await FindSampleAsync(caller, cancellationToken).ConfigureAwait(false);

        // A context without a tenant must not inherit the caller's, or it would see the sample for the wrong reason.
        Task<bool> search;
        using (ExecutionContext.SuppressFlow())
        {
            search = Task.Run(() => list.CheckTenantsAndFindAsync(sample, cancellationToken), cancellationToken);
        }

        if (await search.ConfigureAwait(false))
        {
            return list;
        }

        throw new InvalidOperationException(
            "This context sees documents that the package does not find through its own contexts, so the result "
                + "would be incomplete. Call UseTenants() with a list of all tenants in AddOrdoNumbering()."
        );
    }

    /// <summary>Runs work with a new context of each tenant in turn.</summary>
    public async Task ForEachAsync(Func<DocumentStore, Task> work)
    {
        foreach (var tenant in names)
        {
            var store = numberer.OpenStore(tenant);
            await using var disposal = store.ConfigureAwait(false);
            await work(store).ConfigureAwait(false);
        }
    }

    /// <summary>Checks that each tenant can be set, and returns false if none of them sees the sample.</summary>
    private async Task<bool> CheckTenantsAndFindAsync(Guid? sample, CancellationToken cancellationToken)
    {
        var isFound = sample is null;
        await ForEachAsync(CheckAsync).ConfigureAwait(false);
        return isFound;

        async Task CheckAsync(DocumentStore store)
        {
            store.ThrowIfContextHasOtherTenant();
            isFound =
                isFound
                || await store
                    .Context.AnyRecordAsync(row => row.Key == sample, cancellationToken)
                    .ConfigureAwait(false);
        }
    }

    /// <summary>Returns the key of one numbered document, or null if the context sees none.</summary>
    private static async Task<Guid?> FindSampleAsync(DbContext context, CancellationToken cancellationToken)
    {
        var settings = OrdoOptionsExtension.GetNumberer(context).Settings;
        try
        {
            return await context
                .QueryRecordsAsync(rows =>
                    rows.Where(row => row.Key != null && row.Number != null)
                        .OrderBy(row => row.Key)
                        .Select(row => row.Key)
                        .Take(1)
                )
                .FirstOrDefaultAsync(cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception) when (settings.ListTenants is not null && !cancellationToken.IsCancellationRequested)
        {
            return null; // The caller need not have a tenant, and may then have no database at all.
        }
    }
}
