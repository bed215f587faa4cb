namespace Ordo.EntityFrameworkCore;

/// <summary>The documents that one context has made pending in one transaction.</summary>
internal sealed class SubmittedDocuments(Numberer numberer)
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

    /// <summary>Starts numbering the committed documents, and returns the result of each by its key.</summary>
    public Dictionary<Guid, Task<RowChange?>> Enqueue() =>
        _submitted
            .GroupBy(
                submission => (submission.Value.Record.Tenant, Sequence: submission.Value.Record.Sequence!),
                submission => submission.Key
            )
            .SelectMany(keys =>
            {
                var (tenant, sequence) = keys.Key;
                return keys.Zip(numberer.GetWorker(tenant, sequence).Enqueue(tenant, keys, MayBeRolledBack));
            })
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
                    change.ApplyTo(_submitted[key].Document);
                }
            }
            catch (Exception error)
            {
                // The application's setters and event handlers run here, and the commit must not seem to have failed.
                numberer.LogEntityNotUpdated(error, key);
            }
        }
    }
}
