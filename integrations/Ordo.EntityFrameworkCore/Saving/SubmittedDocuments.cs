using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace Ordo.EntityFrameworkCore;

/// <summary>The documents that one context has made pending in one transaction.</summary>
/// <param name="isContextInUse">
/// Returns false once the context is disposed of or back in its pool, which can precede the end of a
/// <c>TransactionScope</c>.
/// </param>
internal sealed class SubmittedDocuments(Numberer numberer, string tenant, Func<bool> isContextInUse)
{
    private readonly OrderedDictionary<Guid, (DocumentEntry Document, NumberingRecord Record)> _submitted = [];

    /// <summary>Whether a rollback to a savepoint may have removed some of the documents.</summary>
    public bool MayBeRolledBack { get; set; }

    /// <summary>Makes the documents of one save pending, by date and then in the order of their addition.</summary>
    public void Submit(IEnumerable<DocumentEntry> documents)
    {
        foreach (var document in documents.OrderBy(document => (document.Current.Date, document.Current.Timestamp)))
        {
            var record = document.Current.Submit(numberer.Timestamps.Next());
            document.Write(record);
            _submitted[document.Key] = (document, record);
        }
    }

    /// <summary>Adds the documents of a later save in the same transaction.</summary>
    public void Append(SubmittedDocuments later)
    {
        foreach (var (key, submission) in later._submitted)
        {
            _submitted[key] = submission;
        }
    }

    /// <summary>Numbers the committed documents, and updates the entities whose results arrive in time.</summary>
    public void Number()
    {
        var results = Enqueue();
        numberer.CommitWait.Wait(Task.WhenAll(results.Values));
        UpdateEntities(results);
    }

    /// <inheritdoc cref="Number"/>
    public async Task NumberAsync(CancellationToken cancellationToken)
    {
        var results = Enqueue();
        await numberer.CommitWait.WaitAsync(Task.WhenAll(results.Values), cancellationToken).ConfigureAwait(false);
        UpdateEntities(results);
    }

    private Dictionary<Guid, Task<RowChange?>> Enqueue() =>
        _submitted
            .GroupBy(submission => submission.Value.Record.Sequence!, submission => submission.Key)
            .SelectMany(keys => keys.Zip(numberer.GetWorker(tenant, keys.Key).Enqueue(keys, MayBeRolledBack)))
            .ToDictionary();

    /// <summary>A worker never touches the entities, because it can outlast the wait for it.</summary>
    private void UpdateEntities(Dictionary<Guid, Task<RowChange?>> results)
    {
        foreach (var (key, result) in results)
        {
            try
            {
                if (result is { IsCompletedSuccessfully: true, Result: { } change })
                {
                    UpdateEntity(_submitted[key].Document, change);
                }
            }
            catch (Exception error)
            {
                // The application's setters and event handlers run here, and the commit must not seem to have failed.
                numberer.LogEntityNotUpdated(error, key);
            }
        }
    }

    private void UpdateEntity(DocumentEntry document, RowChange change)
    {
        var entry = document.Entry;
        var isTracked = isContextInUse() && entry.State != EntityState.Detached;
        var properties = entry
            .Metadata.GetProperties()
            .Where(property => isTracked || !property.IsShadowProperty())
            .ToList();

        // The transaction can also have changed a row version, a computed column, or whatever the callback sets. If
        // the entity would still lack some change to its row, it keeps its old tokens, so that its next save conflicts.
        var before = change.Before;
        var getsAllChanges = before is null
            ? !isTracked || entry.State == EntityState.Unchanged
            : properties
                .Where(property => property.IsConcurrencyToken && !document.Type.IsPartOfRecord(property.Name))
                .All(token => token.GetValueComparer().Equals(GetValue(token), before[token.Name]));
        foreach (var property in properties.Where(property => !property.IsKey()))
        {
            // Without the earlier row, compare with the entity's saved values. Unsaved edits therefore remain.
            var value = change.After[property.Name];
            var earlier = before is null ? GetSavedValue(property) : before[property.Name];
            var hasChanged = !property.GetValueComparer().Equals(earlier, value);
            var mayCopy = !property.IsConcurrencyToken || (getsAllChanges && change.IsComplete);
            if (document.Type.IsPartOfRecord(property.Name) || (hasChanged && mayCopy))
            {
                SetValue(property, value);
            }
        }

        object? GetSavedValue(IProperty property) => isTracked ? entry.OriginalValues[property] : GetValue(property);

        object? GetValue(IProperty property) =>
            isTracked ? entry.CurrentValues[property] : property.GetGetter().GetClrValue(entry.Entity);

        void SetValue(IProperty property, object? value)
        {
            if (isTracked)
            {
                document.SetStoredValue(property.Name, value);
            }
            else
            {
                property.SetClrValue(entry.Entity, value);
            }
        }
    }
}
