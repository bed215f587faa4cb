namespace Ordo.Client;

/// <summary>Checks the new series of a sequence together if they are too many for one preview.</summary>
/// <remarks>
/// The resume itself would be rejected too, but only after its first batches had added their series. A series cannot be
/// removed, so a wrong spelling would then block the right one forever. At feature level 1, all allowed series fit into
/// one preview, which rejects any further one, so this check never runs.
/// </remarks>
internal static class NewSeriesCheck
{
    public static bool IsNeeded(PlannedSequence sequence) => sequence.NewSeries.Count > ProtocolLimits.MaxEarlierSeries;

    public static async Task RunAsync(OrdoClient client, PlannedSequence sequence, CancellationToken stop)
    {
        var conflicts = sequence
            .NewSeries.GroupBy(series => series, StringComparer.OrdinalIgnoreCase)
            .Where(group => group.Count() > 1);
        foreach (var spellings in conflicts)
        {
            sequence.Errors.Add(
                $"The series '{string.Join("' and '", spellings)}' differ only by case. Correct the rows of one."
            );
        }

        // A series whose periods were all trimmed has no counter, so this count can be too low.
        var details = await client.GetSequence(sequence.Name).GetAsync(cancellationToken: stop).ConfigureAwait(false);
        var counters = details is null
            ? []
            : await RegisterCounters.ListAsync(client, details, stop).ConfigureAwait(false);
        var count = counters.Select(counter => counter.Series).OfType<string>().Union(sequence.NewSeries).Count();
        if (count > ProtocolLimits.MaxSeriesPerSequence)
        {
            sequence.Errors.Add(
                $"It would have {count:N0} series, but the limit is {ProtocolLimits.MaxSeriesPerSequence:N0}. Check "
                    + "whether the file has the numbers of another sequence."
            );
        }
    }
}
