using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Update;

namespace Ordo.EntityFrameworkCore;

/// <summary>Creates an untracked entity with other values, so that a rule can be evaluated for those values.</summary>
/// <remarks>A copy has its owned references, but no other navigations.</remarks>
internal static class EntityCopy
{
    public static object FromValues(EntityEntry entry, PropertyValues values) =>
        Create(entry, values, owned => owned.Entity);

    public static object FromOriginalValues(EntityEntry entry)
    {
        var original = FindReplaced(entry) ?? entry;
        return Create(original, original.OriginalValues, FromOriginalValues);
    }

    private static object Create(EntityEntry entry, PropertyValues values, Func<EntityEntry, object> getOwned)
    {
        var copy = values.ToObject();
        foreach (var reference in entry.References)
        {
            var isOwned = reference.Metadata is INavigation { ForeignKey.IsOwnership: true, IsOnDependent: false };
            if (isOwned && reference.TargetEntry is { } owned)
            {
                reference.Metadata.SetClrValue(copy, getOwned(owned));
            }
        }

        return copy;
    }

    /// <summary>Returns the entity that a new owned entity has replaced, or null.</summary>
    private static EntityEntry? FindReplaced(EntityEntry entry)
    {
        if (entry.State != EntityState.Added)
        {
            return null;
        }

        var entries = entry.Context.GetService<IUpdateAdapterFactory>().Create().Entries;
        return entries
            .First(other => other.ToEntityEntry().Entity == entry.Entity)
            .SharedIdentityEntry?.ToEntityEntry();
    }
}
