using Ordo.Protocol.V1;

namespace Ordo.Client;

/// <summary>
/// Looks for a document number that the backup has, and that the numbers in use should therefore reach.
/// </summary>
/// <remarks>
/// An export that ends before the backup does is old or cut off, so it probably lacks the later numbers too. Void and
/// skipped numbers need no document, and the documents of a closed period may have been archived.
/// </remarks>
internal sealed class CompletenessCheck(OrdoClient client, PlannedSequence sequence, CancellationToken stop)
{
    /// <summary>Returns a sentence about the first sign of an incomplete export, or null if there is none.</summary>
    public async Task<string?> FindGapAsync()
    {
        // The list of sequences lacks their periods.
        var details = await client.GetSequence(sequence.Name).GetAsync(cancellationToken: stop).ConfigureAwait(false);
        var counters = details is null
            ? []
            : await RegisterCounters.ListAsync(client, details, stop).ConfigureAwait(false);
        foreach (var counter in counters.Where(row => !row.Trimmed && row.IssuedCount + row.RestoredCount > 0))
        {
            var used = sequence.UsedCounters.GetValueOrDefault((counter.Name, counter.Series ?? ""));
            var mayBeArchived = used is null && counter.ClosedAt is not null && sequence.UsedCounters.Count > 0;
            if (mayBeArchived || used?.HighestId >= counter.LastId)
            {
                continue;
            }

            if (await FindDocumentAboveAsync(counter, used).ConfigureAwait(false) is { } entry)
            {
                return Describe(used, entry);
            }
        }

        return null;
    }

    private ValueTask<RegisterEntry?> FindDocumentAboveAsync(RegisterPeriodInfo counter, ResumeCounter? used)
    {
        var filter = new RegisterFilter
        {
            Period = counter.Name,
            Series = counter.Series,
            FromId = used?.HighestId + 1,
            Voided = false,
            Descending = true,
        };
        return client
            .GetSequence(sequence.Name)
            .ListEntriesAsync(filter, cancellationToken: stop)
            .FirstOrDefaultAsync(NeedsDocument, stop);
    }

    private bool NeedsDocument(RegisterEntry entry)
    {
        var series = entry.Series ?? "";

        // An interrupted run of this resume may have raised the counter to the old cluster's last number.
        var isFromThisResume =
            entry.Kind == NumberKind.Restored
            && sequence.ExportedCounters.GetValueOrDefault((entry.Period, series)) is { Ahead: <= 0 } exported
            && entry.Id <= exported.HighestId;
        return entry.Kind != NumberKind.Skipped
            && !isFromThisResume
            && !sequence.EntriesToVoid.Contains((entry.Period, series, entry.Id));
    }

    private string Describe(ResumeCounter? used, RegisterEntry entry)
    {
        var evidence = $"although {entry.Number} was issued and is not void.";
        if (used is not null)
        {
            return $"The export ends at {used.Highest}, {evidence}";
        }

        return sequence.UsedCounters.Count == 0
            ? $"The export has no number of the sequence, {evidence}"
            : $"The export lacks a period or series, {evidence}";
    }
}
