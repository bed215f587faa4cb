using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Ordo.EntityFrameworkCore;

/// <summary>What <c>AddOrdoNumbering</c> has configured for one context type.</summary>
internal sealed class NumberingSettings(Type contextType)
{
    private readonly ConcurrentDictionary<Type, DocumentRule> _inheritedRules = new();

    public Type ContextType => contextType;

    public TimeSpan MaxWait { get; set; } = TimeSpan.FromSeconds(3);

    public TimeSpan PollInterval { get; set; } = TimeSpan.FromSeconds(5);

    public Dictionary<Type, DocumentRule> Rules { get; } = [];

    public Func<IServiceProvider, CancellationToken, Task>? OnCommitted { get; set; }

    /// <summary>Null if one context can see the documents of all tenants.</summary>
    public Func<IServiceProvider, IAsyncEnumerable<string>>? ListTenants { get; set; }

    public Func<DbContext, string?>? GetTenant { get; set; }

    public Action<IServiceProvider, string>? SetTenant { get; set; }

    public bool AllowsCallbacksWithoutTenant { get; set; }

    public bool UsesTenants => SetTenant is not null;

    /// <summary>Whether there are tenants, and only query filters separate them.</summary>
    public bool HasSharedTables => UsesTenants && ListTenants is null;

    /// <summary>Whether callbacks get a context without a tenant, and the application has not agreed to that.</summary>
    public bool HasCallbacksWithoutTenant => !UsesTenants && !AllowsCallbacksWithoutTenant && HasCallbacks;

    public bool HasCallbacks => Rules.Values.Any(rule => rule.HasCallbacks);

    /// <summary>Returns the tenant whose new context sees the same tables as this one, or null if any does.</summary>
    public string? GetTenantOfTables(DbContext context) =>
        ListTenants is null
            ? null
            : GetTenant!(context)
                ?? throw new InvalidOperationException("The context has no tenant. Set it before you use a document.");

    /// <summary>Returns the tenant of a stored document, or null if it is not known or there are no tenants.</summary>
    public string? FindTenant(DocumentEntry document)
    {
        if (!UsesTenants)
        {
            return null;
        }

        try
        {
            return GetRule(document.Entry.Entity).GetTenant?.Invoke(document.Entry) ?? document.Original.Tenant;
        }
        catch (NullReferenceException) when (document.Original.Tenant is not null)
        {
            // The function uses a navigation, which can be loaded only after the tenant is known.
            return document.Original.Tenant;
        }
    }

    /// <exception cref="InvalidOperationException">A query filter could hide rows from the callbacks.</exception>
    public void ThrowIfCallbacksNeedTenant(IModel model)
    {
        if (HasCallbacksWithoutTenant && QueryFilters.FindTypeFilteredByContext(model) is { } filtered)
        {
            throw new InvalidOperationException(
                $"The query filter of {filtered} depends on the state of {contextType.Name}. Chain() and OnNumbered() "
                    + "get a new context outside any request, so that filter could hide rows from them. Call "
                    + $"UseTenants() in AddOrdoNumbering<{contextType.Name}>(). If the callbacks do not depend on the "
                    + "filter, set AllowCallbacksWithoutTenant instead."
            );
        }
    }

    /// <summary>Returns the rule of an entity's class, completed by the rules of its base classes.</summary>
    public DocumentRule GetRule(object entity) => _inheritedRules.GetOrAdd(entity.GetType(), CombineRules);

    public string Describe(string? tenant) =>
        tenant is null ? contextType.Name : $"{contextType.Name} of the tenant '{tenant}'";

    private DocumentRule CombineRules(Type entityType)
    {
        var combined = new DocumentRule();
        for (var type = entityType; type is not null; type = type.BaseType)
        {
            if (Rules.TryGetValue(type, out var rule))
            {
                combined.SequenceUsesContext |= combined.GetSequence is null && rule.SequenceUsesContext;
                combined.GetSequence ??= rule.GetSequence;
                combined.GetTenant ??= rule.GetTenant;
                combined.GetReference ??= rule.GetReference;
                combined.GetOptions ??= rule.GetOptions;
                combined.IsFinal ??= rule.IsFinal;
                combined.Chain ??= rule.Chain;
                combined.OnNumbered ??= rule.OnNumbered;
            }
        }

        if (combined.GetSequence is null)
        {
            throw new InvalidOperationException(
                $"{entityType.Name} has no sequence. Add numbering.For<{entityType.Name}>().UseSequence(...) in "
                    + $"AddOrdoNumbering<{contextType.Name}>()."
            );
        }

        if (HasSharedTables && combined.GetTenant is null)
        {
            throw new InvalidOperationException(
                $"{entityType.Name} has no tenant. Add numbering.For<{entityType.Name}>().WithTenant(...) in "
                    + $"AddOrdoNumbering<{contextType.Name}>()."
            );
        }

        return combined;
    }
}
