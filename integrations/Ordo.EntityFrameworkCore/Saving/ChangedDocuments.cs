using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;

namespace Ordo.EntityFrameworkCore;

/// <summary>Finds the documents that a save will write, or whose owned entities it will write.</summary>
internal static class ChangedDocuments
{
    public static List<DocumentEntry> Find(DbContext context)
    {
        var updates = context.GetService<IUpdateAdapterFactory>().Create();
        CompleteChanges(context.ChangeTracker, updates);

        // If a new entity has the key of a removed one, only the new one is listed, and EF Core overwrites the row.
        var entries = updates.Entries.Concat(updates.Entries.Select(entry => entry.SharedIdentityEntry));
        return
        [
            .. entries
                .OfType<IUpdateEntry>()
                .Where(entry => entry.EntityState != EntityState.Unchanged)
                .Select(entry => FindRootOwner(entry, updates))
                .Distinct()
                .Select(entry => DocumentEntry.TryCreate(entry.ToEntityEntry()))
                .OfType<DocumentEntry>(),
        ];
    }

    /// <summary>Detects changes and cascades deletions. EF Core would do both only after its interceptors.</summary>
    private static void CompleteChanges(ChangeTracker tracker, IUpdateAdapter updates)
    {
        if (tracker.AutoDetectChangesEnabled)
        {
            tracker.DetectChanges();
        }

        if (tracker.DeleteOrphansTiming == CascadeTiming.OnSaveChanges)
        {
            updates.CascadeChanges();
        }
        else if (tracker.CascadeDeleteTiming != CascadeTiming.Never)
        {
            foreach (var deleted in updates.Entries.Where(entry => entry.EntityState == EntityState.Deleted).ToList())
            {
                updates.CascadeDelete(deleted);
            }
        }
    }

    private static IUpdateEntry FindRootOwner(IUpdateEntry entry, IUpdateAdapter updates) =>
        entry.EntityType.FindOwnership() is { } ownership && updates.FindPrincipal(entry, ownership) is { } owner
            ? FindRootOwner(owner, updates)
            : entry;
}
