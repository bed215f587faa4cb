using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Ordo.EntityFrameworkCore;

/// <summary>What <c>AddOrdoNumbering</c> has configured for one context type.</summary>
/// <remarks>Without <c>UseTenants</c>, there is one database, and its tenant has an empty name.</remarks>
internal sealed class NumberingSettings(Type contextType)
{
    private readonly ConcurrentDictionary<Type, DocumentRule> _inheritedRules = new();

    public Type ContextType => contextType;

    public TimeSpan MaxWait { get; set; } = TimeSpan.FromSeconds(3);

    public TimeSpan PollInterval { get; set; } = TimeSpan.FromSeconds(5);

    public Dictionary<Type, DocumentRule> Rules { get; } = [];

    public Func<IServiceProvider, IAsyncEnumerable<string>> ListTenants { get; set; } =
        _ => AsyncEnumerable.Repeat("", count: 1);

    public Func<DbContext, string> GetTenant { get; set; } = _ => "";

    public Action<IServiceProvider, string>? SetTenant { get; set; }

    public DbContext ResolveContext(IServiceProvider scopedServices, string tenant)
    {
        SetTenant?.Invoke(scopedServices, tenant);
        return (DbContext)scopedServices.GetRequiredService(contextType);
    }

    /// <summary>Returns the rule of an entity's class, completed by the rules of its base classes.</summary>
    public DocumentRule GetRule(object entity) => _inheritedRules.GetOrAdd(entity.GetType(), CombineRules);

    public string Describe(string tenant) =>
        tenant is "" ? contextType.Name : $"{contextType.Name} of the tenant '{tenant}'";

    private DocumentRule CombineRules(Type entityType)
    {
        var combined = new DocumentRule();
        for (var type = entityType; type is not null; type = type.BaseType)
        {
            if (Rules.TryGetValue(type, out var rule))
            {
                combined.GetSequence ??= rule.GetSequence;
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

        return combined;
    }
}
