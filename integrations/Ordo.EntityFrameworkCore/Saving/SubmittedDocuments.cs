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

    private List<NumberingRecord> Records => [.. _submitted.Values.Select(submission => submission.Record)];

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

    /// <summary>Returns normally if the transaction has committed although its connection has failed.</summary>
    public async Task ConfirmCommitAsync(Exception failure)
    {
        if (!await numberer.IsCommittedAsync(tenant, Records).ConfigureAwait(false))
        {
            throw new CommitOutcomeUnknownException(failure);
        }
    }

    /// <summary>Numbers the committed documents, and updates the entities whose results arrive in time.</summary>
    public void Number()
    {
        var commit = numberer.Enqueue(tenant, Records);
        numberer.CommitWait.Wait(commit.Completion.Task);
        UpdateEntities(commit);
    }

    /// <inheritdoc cref="Number"/>
    public async Task NumberAsync(CancellationToken cancellationToken)
    {
        var commit = numberer.Enqueue(tenant, Records);
        await numberer.CommitWait.WaitAsync(commit.Completion.Task, cancellationToken).ConfigureAwait(false);
        UpdateEntities(commit);
    }

    private void UpdateEntities(QueuedCommit commit)
    {
        foreach (var (key, change) in commit.Results)
        {
            try
            {
                UpdateEntity(_submitted[key].Document, change);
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
        var wasCurrent = properties
            .Where(property => property.IsConcurrencyToken && !document.Type.IsPartOfRecord(property.Name))
            .All(token => token.GetValueComparer().Equals(GetValue(token), change.Before[token.Name]));
        foreach (var property in properties)
        {
            var value = change.After[property.Name];
            var hasChanged = !property.GetValueComparer().Equals(change.Before[property.Name], value);
            if (document.Type.IsPartOfRecord(property.Name) || (wasCurrent && change.IsComplete && hasChanged))
            {
                SetValue(property, value);
            }
        }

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
