using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Ordo.EntityFrameworkCore;

/// <summary>Loads the <c>AutoInclude</c> navigations of a document with the application's query filters.</summary>
/// <remarks>
/// The query for a document ignores filters, because a hidden document needs its number too. EF Core would then also
/// ignore those of the included entities, and a callback would see, for example, the deleted lines of an invoice.
/// </remarks>
internal static class AutoIncludes
{
    private const string CacheAnnotation = "Ordo:HasQueryFilters";

    /// <summary>Whether the navigations must be left out of the query for a document, and be loaded here.</summary>
    public static bool NeedSeparateQueries(IModel model, NumberingSettings settings) =>
        settings.HasCallbacks
        && model.GetOrAddRuntimeAnnotationValue(
            CacheAnnotation,
            static model => model!.GetEntityTypes().Any(type => type.GetDeclaredQueryFilters().Count > 0),
            model
        );

    public static async Task LoadAsync(EntityEntry entry, CancellationToken cancellationToken)
    {
        foreach (var navigation in entry.Navigations.Where(navigation => navigation.Metadata.IsEagerLoaded))
        {
            if (navigation.Metadata is ISkipNavigation manyToMany)
            {
                await LoadManyToManyAsync(entry, manyToMany, cancellationToken).ConfigureAwait(false);
                navigation.IsLoaded = true;
            }
            else if (navigation.Metadata.TargetEntityType.IsOwned())
            {
                // An owned object is always loaded with its owner, but can have automatic navigations of its own.
                foreach (var owned in ListTargets(navigation))
                {
                    await LoadAsync(entry.Context.Entry(owned), cancellationToken).ConfigureAwait(false);
                }
            }
            else
            {
                // This query includes the automatic navigations of its results.
                await navigation.LoadAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <remarks>EF Core's own query starts at the document, so it finds nothing if a filter hides that.</remarks>
    private static async Task LoadManyToManyAsync(
        EntityEntry entry,
        ISkipNavigation navigation,
        CancellationToken cancellationToken
    )
    {
        var context = entry.Context;
        var toDocument = navigation.ForeignKey;
        var documentKey = toDocument.PrincipalKey.Properties.Select(property => entry.CurrentValues[property]);
        var links = Query(context, navigation.JoinEntityType, toDocument.Properties, documentKey);
        foreach (var link in await links.ToListAsync(cancellationToken).ConfigureAwait(false))
        {
            var toTarget = navigation.Inverse.ForeignKey;
            var targetKey = toTarget.Properties.Select(property => context.Entry(link).CurrentValues[property]);
            await Query(context, navigation.TargetEntityType, toTarget.PrincipalKey.Properties, targetKey)
                .LoadAsync(cancellationToken)
                .ConfigureAwait(false);
        }

        navigation.GetCollectionAccessor()?.GetOrCreate(entry.Entity, forMaterialization: false);
    }

    private static IQueryable<object> Query(
        DbContext context,
        IEntityType type,
        IEnumerable<IProperty> properties,
        IEnumerable<object?> values
    )
    {
        object[] arguments = type.HasSharedClrType ? [type.Name] : [];
        var set = typeof(DbContext)
            .GetMethod(nameof(DbContext.Set), type.HasSharedClrType ? [typeof(string)] : Type.EmptyTypes)!
            .MakeGenericMethod(type.ClrType)
            .Invoke(context, arguments);
        var query = ((IQueryable<object>)set!).AsTracking();
        foreach (var (name, value) in properties.Select(property => property.Name).Zip(values))
        {
            query = query.Where(entity => Equals(EF.Property<object>(entity, name), value));
        }

        return query;
    }

    private static List<object> ListTargets(NavigationEntry navigation) =>
        navigation switch
        {
            CollectionEntry { CurrentValue: { } items } => [.. items.OfType<object>()],
            ReferenceEntry { CurrentValue: { } item } => [item],
            _ => [],
        };
}
